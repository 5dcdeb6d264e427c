<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.raftlog</groupId>
    <artifactId>raftlog-chaos</artifactId>
    <version>0.11.0-SNAPSHOT</version>
  </parent>
  <artifactId>raftlog-programs</artifactId>
  <packaging>pom</packaging>
  <name>raftlog programs</name>
  <description>Programs written for Kafka, each with its own class path. The long tests of chaos-tests/kafka run them.</description>

  <modules>
    <module>debezium</module>
    <module>flink</module>
    <module>spark</module>
    <module>spring</module>
  </modules>

  <properties>
    <!-- docs/reference/kafka.md names these versions. -->
    <debezium.version>3.8.0.Final</debezium.version>
    <!-- The latest connector for Kafka is built for Flink 2.3, and flink-connector-base does not resolve in 2.3.1. -->
    <flink.version>2.3.0</flink.version>
    <flink.kafka.version>5.1.0-2.3</flink.kafka.version>
    <spark.version>4.3.0</spark.version>
    <spring.kafka.version>4.2.1</spring.kafka.version>
    <maven.install.skip>true</maven.install.skip>
    <maven.deploy.skip>true</maven.deploy.skip>
  </properties>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <!-- Writes the class path with which the tests start the program. -->
            <id>class-path</id>
            <phase>process-classes</phase>
            <goals>
              <goal>build-classpath</goal>
            </goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <outputFile>${project.build.directory}/class-path</outputFile>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
