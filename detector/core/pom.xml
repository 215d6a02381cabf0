<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.phial</groupId>
    <artifactId>phial-parent</artifactId>
    <version>0.3.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>phial-core</artifactId>
  <name>Phial core</name>
  <description>The pure algorithms of a node: judging, routing, takeover, memory and alerts.</description>

  <properties>
    <slow.jvm>-XX:TieredStopAtLevel=4</slow.jvm>
    <forkCount>2</forkCount>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.phial</groupId>
      <artifactId>phial-phi</artifactId>
    </dependency>
    <dependency>
      <groupId>io.phial</groupId>
      <artifactId>phial-protocol</artifactId>
    </dependency>
    <dependency>
      <groupId>io.phial</groupId>
      <artifactId>phial-membership</artifactId>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.phial</groupId>
      <artifactId>phial-testkit</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
