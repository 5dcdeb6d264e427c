<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.raftlog</groupId>
    <artifactId>raftlog-client-sdk</artifactId>
    <version>0.11.0-SNAPSHOT</version>
  </parent>
  <artifactId>raftlog-node</artifactId>
  <name>raftlog node</name>
  <description>The distribution in a jar: the JUnit extension starts nodes from it, whatever the class path of the tests has.</description>

  <dependencies>
    <dependency>
      <!-- The scope is "provided" because the libraries packed into this jar must not reach a user's class path. -->
      <groupId>io.raftlog</groupId>
      <artifactId>raftlog-tools</artifactId>
      <type>pom</type>
      <scope>provided</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <classesDirectory>${project.basedir}/../../tools/target/dist</classesDirectory>
          <archive>
            <!-- The jars inside are compressed already. -->
            <compress>false</compress>
          </archive>
          <includes>
            <include>lib/*.jar</include>
            <include>LICENSE*/**</include>
            <include>NOTICE</include>
          </includes>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
