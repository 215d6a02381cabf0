apiVersion: v2
name: cronjob
description: "A CronJob that reports its runs to a ping URL."
type: application
version: 0.3.0
