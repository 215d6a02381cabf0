// Baseline: receives datagrams in batches of 64 with recvmmsg and only counts them.
// Prints its port, then the count ten times a second.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <stdio.h>
#include <sys/socket.h>
#include <time.h>

enum { BATCH = 64, BYTES = 64 };

int main(void) {
  static char data[BATCH][BYTES];
  static struct iovec parts[BATCH];
  static struct mmsghdr messages[BATCH];
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
  socklen_t length = sizeof address;
  int buffer = 4 << 20;
  int in = socket(AF_INET, SOCK_DGRAM, 0);
  setsockopt(in, SOL_SOCKET, SO_RCVBUF, &buffer, sizeof buffer);
  if (in < 0 || bind(in, (struct sockaddr *)&address, length) != 0) {
    perror("no socket");
    return 1;
  }
  getsockname(in, (struct sockaddr *)&address, &length);
  printf("port %d\n", ntohs(address.sin_port));
  fflush(stdout);
  for (int i = 0; i < BATCH; i++) {
    parts[i] = (struct iovec){data[i], BYTES};
    messages[i].msg_hdr.msg_iov = &parts[i];
    messages[i].msg_hdr.msg_iovlen = 1;
  }
  long long count = 0;
  long told = 0;
  while (1) {
    int received = recvmmsg(in, messages, BATCH, MSG_WAITFORONE, NULL);
    count += received > 0 ? received : 0;
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC_COARSE, &now);
    long tenth = now.tv_sec * 10 + now.tv_nsec / 100000000;
    if (tenth != told) {
      told = tenth;
      printf("count %lld\n", count);
      fflush(stdout);
    }
  }
}
