/* Preloaded library that replaces the IPv4 port STORED_PORT with FREE_PORT in bind and connect. */
#define _DEFAULT_SOURCE
#include <netinet/in.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

static int call(long number, int descriptor, const struct sockaddr *address, socklen_t len) {
  struct sockaddr_in moved;
  if (len < sizeof moved || address->sa_family != AF_INET) {
    return (int)syscall(number, descriptor, address, len);
  }
  memcpy(&moved, address, sizeof moved);
  if (moved.sin_port == htons(STORED_PORT)) moved.sin_port = htons(FREE_PORT);
  return (int)syscall(number, descriptor, &moved, sizeof moved);
}

int bind(int descriptor, const struct sockaddr *address, socklen_t len) {
  return call(SYS_bind, descriptor, address, len);
}

int connect(int descriptor, const struct sockaddr *address, socklen_t len) {
  return call(SYS_connect, descriptor, address, len);
}
