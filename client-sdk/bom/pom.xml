<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <!-- This BOM has no parent. It would inherit the versions of all our libraries, and impose them on every project that
       imports it. -->
  <groupId>io.raftlog</groupId>
  <artifactId>raftlog-bom</artifactId>
  <version>0.11.0-SNAPSHOT</version>
  <packaging>pom</packaging>
  <name>raftlog BOM</name>
  <description>The versions of raftlog's artifacts for applications.</description>
  <url>${raftlog.url}</url>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0</url>
    </license>
  </licenses>
  <developers>
    <developer>
      <name>The raftlog authors</name>
    </developer>
  </developers>
  <scm>
    <url>${raftlog.url}</url>
    <connection>scm:git:${raftlog.url}</connection>
  </scm>

  <properties>
    <raftlog.url>https://raftlog.invalid</raftlog.url>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>io.raftlog</groupId>
        <artifactId>raftlog-client</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.raftlog</groupId>
        <artifactId>raftlog-client-unshaded</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.raftlog</groupId>
        <artifactId>raftlog-junit</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.raftlog</groupId>
        <artifactId>raftlog-node</artifactId>
        <version>${project.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <pluginManagement>
      <plugins>
        <plugin>
          <!-- There is nothing to format here, but "mvn spotless:apply" needs the plug-in in every module. -->
          <groupId>com.diffplug.spotless</groupId>
          <artifactId>spotless-maven-plugin</artifactId>
          <version>3.12.0</version>
        </plugin>
      </plugins>
    </pluginManagement>
  </build>
</project>
