/* A sweep: the same run again and again, in the n-th the n-th allocation fails, until a run had none left to fail.
 *
 * Here: the command line, the order of runs, lost blocks, who died of what, the figures. Not here: what a run does. */
#ifndef LEASEHOLD_ALLOC_SWEEP_H
#define LEASEHOLD_ALLOC_SWEEP_H

/* One run: calls inject_arm(n, all) before and inject_disarm() after what is swept, and gives back all that it allocated. Returns
 * what inject_disarm() did. */
typedef unsigned long sweep_run_fn(unsigned long n, bool all);

/* Says what went wrong while the present allocation failed, and ends the program. */
[[noreturn]] void sweep_fail(const char *what, const char *value);

/* An error can only be LEASEHOLD_ERR_MEMORY. */
void sweep_expect_memory(int result, const char *what);

/* Runs as the arguments say: [STRIDE [FIRST]] [all]; `all`: the n-th allocation fails and every one after it. Every allocation of
 * opening fails once, later ones every STRIDE (1: each). Returns the exit code, and has printed the figures behind `name`. */
int sweep_main(const char *name, sweep_run_fn *run, int argc, char **argv);

#endif
