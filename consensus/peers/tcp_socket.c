#include "consensus/peers/tcp_socket.h"

#include <linux/tcp.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>

bool tcp_socket_sample(int fd, struct tcp_sample *ret_sample)
{
    struct tcp_info info = {0};
    socklen_t len = sizeof info;
    if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len) != 0)
        return false;
    const bool is_window_open = info.tcpi_snd_wnd >= info.tcpi_snd_mss;
    *ret_sample =
        (struct tcp_sample){.round_trip_us = info.tcpi_rtt,
                            .deviation_us = info.tcpi_rttvar,
                            .sent = info.tcpi_data_segs_out,
                            .resent = info.tcpi_total_retrans,
                            .is_held_up = (info.tcpi_notsent_bytes > 0 && is_window_open) || info.tcpi_retrans > 0};
    return true;
}

bool tcp_socket_get_congestion(int fd, char ret_name[CONGESTION_NAME_SIZE])
{
    socklen_t len = CONGESTION_NAME_SIZE - 1;
    memset(ret_name, 0, CONGESTION_NAME_SIZE);
    return getsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, ret_name, &len) == 0;
}

bool tcp_socket_set_congestion(int fd, const char *name)
{
    return setsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, name, (socklen_t)strlen(name)) == 0;
}
