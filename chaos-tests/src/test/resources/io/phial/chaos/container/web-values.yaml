# The program that the agent watches in container tests: a two-line web server.
image: phial-base/tools
command:
  - sh
  - -c
  - mkdir -p /tmp/www && echo ok >/tmp/www/healthz && exec busybox httpd -f -p 8080 -h /tmp/www
phial:
  image: phial:dev
  http: 8080/healthz
  process: httpd
