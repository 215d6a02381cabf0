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
  <artifactId>phial-chaos-harness</artifactId>
  <name>Phial chaos harness</name>
  <description>Starts copies of a program and injects process and network faults.</description>

  <properties>
    <module.name>io.phial.harness</module.name>
    <module.internal>false</module.internal>
    <forkCount>2</forkCount>
  </properties>
</project>
