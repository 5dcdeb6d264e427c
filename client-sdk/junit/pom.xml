<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.raftlog</groupId>
    <artifactId>raftlog-client-sdk</artifactId>
    <version>0.11.0-SNAPSHOT</version>
  </parent>
  <artifactId>raftlog-junit</artifactId>
  <name>raftlog JUnit extension</name>
  <description>A cluster of real nodes for the tests of applications.</description>

  <dependencies>
    <dependency>
      <!-- This module is built and tested beside the nodes, so these classes must come first. -->
      <groupId>io.raftlog</groupId>
      <artifactId>raftlog-client-unshaded</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>io.raftlog</groupId>
      <artifactId>raftlog-client</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <!-- Contains the server and its libraries, packed into one jar. -->
      <groupId>io.raftlog</groupId>
      <artifactId>raftlog-node</artifactId>
      <version>${project.version}</version>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <!-- Needed only to compile. At run time its classes are loaded from raftlog-node by a separate class loader. -->
      <groupId>io.raftlog</groupId>
      <artifactId>raftlog-local</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>io.raftlog</groupId>
      <artifactId>raftlog-cli</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter-api</artifactId>
      <scope>compile</scope>
    </dependency>
    <dependency>
      <groupId>io.raftlog</groupId>
      <artifactId>raftlog-protocol</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.platform</groupId>
      <artifactId>junit-platform-launcher</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.awaitility</groupId>
      <artifactId>awaitility</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive>
            <manifestEntries>
              <Automatic-Module-Name>io.raftlog.junit</Automatic-Module-Name>
            </manifestEntries>
          </archive>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- This module is the last of the SDK, so it compares all of the SDK with the released API. See docs/reference/stability.md. -->
      <id>lint</id>
      <build>
        <plugins>
          <plugin>
            <groupId>com.github.siom79.japicmp</groupId>
            <artifactId>japicmp-maven-plugin</artifactId>
            <version>1.1.0</version>
            <executions>
              <execution>
                <id>released-api</id>
                <phase>package</phase>
                <goals>
                  <goal>cmp</goal>
                </goals>
                <configuration>
                  <oldVersion>
                    <file>
                      <path>${project.basedir}/../released-api.jar</path>
                    </file>
                  </oldVersion>
                  <newVersions>
                    <configurationFile>
                      <path>${project.basedir}/../protocol/target/raftlog-protocol-${project.version}.jar</path>
                    </configurationFile>
                    <configurationFile>
                      <path>${project.basedir}/../client/target/raftlog-client-unshaded-${project.version}.jar</path>
                    </configurationFile>
                    <configurationFile>
                      <path>${project.build.directory}/${project.build.finalName}.jar</path>
                    </configurationFile>
                  </newVersions>
                  <parameter>
                    <accessModifier>protected</accessModifier>
                    <onlyBinaryIncompatible>true</onlyBinaryIncompatible>
                    <breakBuildOnBinaryIncompatibleModifications>true</breakBuildOnBinaryIncompatibleModifications>
                    <ignoreMissingOldVersion>false</ignoreMissingOldVersion>
                    <ignoreMissingClasses>true</ignoreMissingClasses>
                    <excludes>
                      <exclude>io.raftlog.protocol.v1</exclude>
                    </excludes>
                  </parameter>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- The nodes start faster from the distribution, which has a class archive in this profile. The JVM that
           LeftBehindTest starts still runs them from raftlog-node, as the fast tier does. -->
      <id>full</id>
      <properties>
        <surefire.distribution>${project.basedir}/../../tools/target/dist</surefire.distribution>
      </properties>
    </profile>
  </profiles>
</project>
