/* Cuts a member off from the other members, for LD_PRELOAD. It cannot open TCP connections, and
 * does not listen on PEER_PORT. Clients, requestors and commands still reach it. */
#define _DEFAULT_SOURCE
#include <errno.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

static int is_tcp(int descriptor) {
  int protocol = 0;
  socklen_t length = sizeof protocol;
  getsockopt(descriptor, SOL_SOCKET, SO_PROTOCOL, &protocol, &length);
  return protocol == IPPROTO_TCP;
}

int connect(int descriptor, const struct sockaddr *address, socklen_t length) {
  if (is_tcp(descriptor)) {
    errno = EHOSTUNREACH;
    return -1;
  }
  return (int)syscall(SYS_connect, descriptor, address, length);
}

int bind(int descriptor, const struct sockaddr *address, socklen_t length) {
  if (is_tcp(descriptor) && address->sa_family == AF_INET) {
    struct sockaddr_in changed = *(const struct sockaddr_in *)address;
    if (ntohs(changed.sin_port) == PEER_PORT) changed.sin_port = 0;
    return (int)syscall(SYS_bind, descriptor, &changed, length);
  }
  return (int)syscall(SYS_bind, descriptor, address, length);
}
