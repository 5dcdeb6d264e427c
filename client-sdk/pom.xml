<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.raftlog</groupId>
    <artifactId>raftlog-parent</artifactId>
    <version>0.11.0-SNAPSHOT</version>
  </parent>
  <artifactId>raftlog-client-sdk</artifactId>
  <packaging>pom</packaging>
  <name>raftlog client SDK</name>
  <description>The parent of the libraries for applications.</description>

  <modules>
    <module>protocol</module>
    <module>client</module>
    <module>shaded</module>
    <module>bom</module>
    <!-- The following modules depend on tools, so Maven builds them late. -->
    <module>node</module>
    <module>junit</module>
    <module>examples</module>
  </modules>

  <profiles>
    <profile>
      <!-- The starter is a project for users to copy, with no parent. CI builds and tests it with its own POM. -->
      <id>full</id>
      <modules>
        <module>examples/starter</module>
      </modules>
    </profile>
    <profile>
      <id>release</id>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-source-plugin</artifactId>
            <version>3.5.0</version>
            <executions>
              <execution>
                <goals>
                  <goal>jar-no-fork</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <artifactId>maven-javadoc-plugin</artifactId>
            <version>3.12.0</version>
            <executions>
              <execution>
                <goals>
                  <goal>jar</goal>
                </goals>
                <configuration>
                  <excludePackageNames>*.internal,*.internal.*,io.raftlog.junit.nodes,io.raftlog.protocol.v1</excludePackageNames>
                  <doclint>all,-missing</doclint>
                  <quiet>true</quiet>
                  <locale>en_US</locale>
                  <bottom>Apache License 2.0</bottom>
                  <detectOfflineLinks>false</detectOfflineLinks>
                  <!-- With these pages, the links in the index depend on the order of files in a directory. -->
                  <use>false</use>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <id>long</id>
      <modules>
        <module>outside</module>
      </modules>
    </profile>
  </profiles>
</project>
