/* Checks and measures a life. It sees only which workers run. docs/reference/takeovers.md states the bounds. */
#ifndef LEASEHOLD_TESTS_FAILOVER_JUDGE_H
#define LEASEHOLD_TESTS_FAILOVER_JUDGE_H

#include <stdint.h>

/* Less is better for each. A gap is the time for which a group that can have a leader has none. */
enum measure {
    MEASURE_GAP_AFTER_FAULTS_MS, /* the longest gap from the end of the faults to the first death */
    MEASURE_GAP_AFTER_DEATH_MS,  /* the longest gap from then on */
    MEASURE_GAPS_IN_FAULTS_MS,   /* the sum over all groups */
    MEASURE_GAPS_LATER_MS,
    MEASURE_UNTIL_EVEN_MS, /* the longest time with uneven shares after the faults */
    MEASURE_MOVES,         /* how often a group got another leader */
    MEASURE_READS,
    MEASURE_WRITES,
    MEASURE_WATCHES,
    MEASURE_COUNT
};

extern const char *const judge_measure_names[MEASURE_COUNT];

struct verdict {
    const char *failure; /* the first broken rule; NULL: none */
    int64_t measures[MEASURE_COUNT];
};

void judge_begin(void);
/* Call it whenever a worker may have started. */
void judge_check_overlap(void);
/* Call it before the clock moves by `ns`, during which nothing changes. */
void judge_pass(int64_t ns);
void judge_note_end_of_faults(void);
void judge_note_death(void);

/* True if each group that can have a leader has one. */
bool judge_all_are_led(void);
/* Always true without balance=even. */
bool judge_shares_are_even(void);
struct verdict judge_verdict(void);

#endif
