/* Sets the I/O priority of the calling thread. New threads inherit it, and it survives exec and a change of user.
 *
 * The execution client can keep a shared disk busy, and every commit and vote waits for a write. The supervisor
 * therefore raises the priority of the consensus worker before that worker loses the supervisor's capabilities. The
 * threads whose I/O no commit waits for then give it up. The sandbox allows only that second step.
 *
 * The effect depends on the disk's I/O scheduler: bfq honours classes and levels, mq-deadline only classes, and the
 * others neither. Failures are ignored, because the conductor works without a priority. */
#ifndef OC_SHARED_BASE_IO_PRIORITY_H
#define OC_SHARED_BASE_IO_PRIORITY_H

/* The arguments of ioprio_set(2), for which the C library has no header. */
#define IO_PRIORITY_OF_THREAD 1 /* IOPRIO_WHO_PROCESS. With the ID 0, it means the calling thread. */
#define IO_PRIORITY_DEFAULT 0   /* IOPRIO_CLASS_NONE, with which the priority follows the thread's nice value. */

/* Takes the real-time class, which needs CAP_SYS_NICE, or else the highest level of the best-effort class. An inherited
 * real-time priority is kept. This makes only system calls, so it is safe between fork and exec. */
void io_priority_raise(void);

/* Returns to the default priority. */
void io_priority_reset(void);

#endif
