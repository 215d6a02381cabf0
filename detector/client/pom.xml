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
  <artifactId>phial-client</artifactId>
  <name>Phial client SDK</name>
  <description>Sends heartbeats to Phial and watches its verdicts.</description>

  <properties>
    <module.name>io.phial.client</module.name>
    <module.internal>false</module.internal>
    <forkCount>3</forkCount>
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
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-core</artifactId>
    </dependency>
    <dependency>
      <groupId>io.phial</groupId>
      <artifactId>phial-testkit</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
