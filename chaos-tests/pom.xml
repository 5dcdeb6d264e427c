<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.raftlog</groupId>
    <artifactId>raftlog-parent</artifactId>
    <version>0.11.0-SNAPSHOT</version>
  </parent>
  <artifactId>raftlog-chaos</artifactId>
  <packaging>pom</packaging>
  <name>raftlog chaos</name>

  <modules>
    <module>checker</module>
    <module>verify</module>
    <module>suite</module>
    <module>kafka</module>
    <module>mutants</module>
    <module>fuzz</module>
  </modules>

  <profiles>
    <profile>
      <!-- Only the long tier builds the third-party programs, so that the other tiers need not download them. -->
      <id>long</id>
      <modules>
        <module>programs</module>
      </modules>
    </profile>
  </profiles>
</project>
