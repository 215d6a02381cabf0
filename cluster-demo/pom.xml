<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.phial</groupId>
    <artifactId>phial-parent</artifactId>
    <version>0.3.0</version>
    <relativePath>../pom.xml</relativePath>
  </parent>
  <artifactId>phial-cluster-demo</artifactId>
  <name>Phial cluster demo</name>

  <properties>
    <main.class>io.phial.demo.Main</main.class>
  </properties>
  <dependencies>
    <dependency>
      <groupId>io.phial</groupId>
      <artifactId>phial-node</artifactId>
    </dependency>
    <dependency>
      <groupId>io.phial</groupId>
      <artifactId>phial-chaos-harness</artifactId>
    </dependency>
    <dependency>
      <groupId>io.phial</groupId>
      <artifactId>phial-testkit</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.phial</groupId>
      <artifactId>phial-chaos-junit</artifactId>
      <version>${project.version}</version>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <finalName>phial-demo</finalName>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-shade-plugin</artifactId>
        <configuration>
          <outputFile>${project.build.directory}/${project.build.finalName}.jar</outputFile>
          <!-- This module collects its libraries' licences itself, except those that their jars lack. -->
          <filters combine.children="append">
            <filter>
              <artifact>io.phial:phial-node</artifact>
              <excludes>
                <exclude>%regex[META-INF/licenses/(?!logback/|protobuf/).*]</exclude>
              </excludes>
            </filter>
          </filters>
        </configuration>
      </plugin>
      <!-- Other modules get the plain jar. The runnable one would bring each library a second time. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <outputDirectory>${project.build.directory}/plain</outputDirectory>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
