/* What would be left of a directory if power failed now: only what was synced. The test program's own pwrite() and
 * fsync() stand in for the C library's and keep book of it: bytes written by way of O_DSYNC or followed by an fsync of
 * the file, under the names that the directory had at its last fsync. Nothing is left unless the directory's parent
 * was synced too.
 */
#ifndef OC_TESTS_POWER_CUT_H
#define OC_TESTS_POWER_CUT_H

/* Keeps book of this directory from now on; it must be empty. */
void power_cut_watch(const char *dir);
/* Puts what is left into another directory, in the place of all that was there. */
void power_cut_copy_to(const char *dir);
/* Lets `count` more syncs succeed. Later ones fail with EIO, and leave their changes visible but not durable. A write
 * with O_DSYNC counts as a sync. */
void power_cut_fail_syncs_after(unsigned count);
void power_cut_end(void);

#endif
