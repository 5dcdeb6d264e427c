<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.raftlog</groupId>
    <artifactId>raftlog-parent</artifactId>
    <version>0.11.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>raftlog-ratis</artifactId>
  <name>raftlog build of Ratis</name>
  <description>The classes of Apache Ratis' server, with raftlog's changes to their scheduling, caches and visibility.</description>

  <properties>
    <forkCount>1</forkCount>
  </properties>

  <dependencies>
    <!-- This module's jar replaces these two and their dependencies, except those below. -->
    <dependency>
      <groupId>org.apache.ratis</groupId>
      <artifactId>ratis-server</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.ratis</groupId>
      <artifactId>ratis-metrics-api</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.ratis</groupId>
      <artifactId>ratis-proto</artifactId>
      <version>${ratis.version}</version>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>patch-ratis</id>
            <!-- After the compiler, and in its phase, so that "mvn compile" builds the modules that follow. -->
            <phase>compile</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <java classname="io.raftlog.raft.patch.PatchJars" classpathref="maven.compile.classpath" fork="true" failonerror="true">
                  <jvmarg value="-XX:TieredStopAtLevel=1"/>
                  <arg value="${project.build.outputDirectory}"/>
                  <arg value="${org.apache.ratis:ratis-client:jar}"/>
                  <arg value="${org.apache.ratis:ratis-common:jar}"/>
                  <arg value="${org.apache.ratis:ratis-metrics-api:jar}"/>
                  <arg value="${org.apache.ratis:ratis-server:jar}"/>
                  <arg value="${org.apache.ratis:ratis-server-api:jar}"/>
                </java>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
