#include "election/settings.h"

#include "base/time.h"

constexpr int64_t REQUEST_LIMIT_LEAST_NS = 10 * NS_PER_MS;
/* With a lease of hours, a hanging connection must not keep a group without a leader for minutes. */
static const int64_t patience_max_ns = 10 * NS_PER_S;
static const int64_t longest_ns = 86400 * NS_PER_S;

struct election_settings election_settings_default(void)
{
    return (struct election_settings){
        .lease_duration_ns = 15 * NS_PER_S,
        .renew_deadline_ns = 10 * NS_PER_S,
        .retry_period_ns = 2 * NS_PER_S,
        .kill_margin_ns = 500 * NS_PER_MS,
        .stop_renewal_ns = ELECTION_DRAIN_USUAL_S * NS_PER_S,
        .foreign_lease_ns = 60 * NS_PER_S,
        .slow_lease_ns = 15 * NS_PER_S,
        .stamp_unit_us = 1,
        .rate_error_ppm = PPM / 100,
        .jitter_percent = 120,
    };
}

int64_t election_settings_kill_ns(const struct election_settings *s)
{
    /* The leader's clock may be slow by rho while a candidate's clock is fast by rho. Dividing first avoids an
     * overflow: a day in nanoseconds times 10^6 does not fit into 64 bits. The result is too small by less than 1 ms,
     * which is the safe side. */
    int64_t shrunk = s->judged_lease_ns / (PPM + s->rate_error_ppm) * (PPM - s->rate_error_ppm);
    return shrunk - s->kill_margin_ns;
}

int64_t election_settings_term_ns(const struct election_settings *s)
{
    int64_t failed_ns = s->work_is_killed ? s->renew_interval_ns + election_settings_patience_ns(s) : 0;
    return time_min(failed_ns + s->renew_deadline_ns, election_settings_kill_ns(s) - s->stop_timeout_ns);
}

int64_t election_settings_outlive_within_ns(const struct election_settings *s, int64_t long_ns)
{
    int64_t shrunk_ns = (long_ns - 1) / (PPM + s->rate_error_ppm) * (PPM - s->rate_error_ppm);
    return (shrunk_ns - s->lease_duration_ns - s->renew_interval_ns) / NS_PER_S * NS_PER_S;
}

int64_t election_settings_long_lease_ns(const struct election_settings *s)
{
    if (s->names_no_heirs)
        return 0;
    if (!s->long_lease_max_ns || s->outlive_ns <= s->long_lease_max_ns)
        return s->outlive_ns;
    return election_settings_outlive_within_ns(s, s->long_lease_max_ns) >= s->lease_duration_ns ? s->long_lease_max_ns : 0;
}

int64_t election_settings_outlive_ns(const struct election_settings *s)
{
    int64_t long_ns = election_settings_long_lease_ns(s);
    return long_ns ? (long_ns - s->judged_lease_ns) / (PPM + s->rate_error_ppm) * (PPM - s->rate_error_ppm) : 0;
}

int64_t election_settings_usual_lease_ns(const struct election_settings *s)
{
    return s->lease_duration_ns - s->grown_lease_ns;
}

int64_t election_settings_slow_lease_ns(const struct election_settings *s)
{
    return s->outlive_ns ? time_max(s->lease_duration_ns, s->slow_lease_ns) : s->lease_duration_ns;
}

int64_t election_settings_patience_ns(const struct election_settings *s)
{
    int64_t third_ns = (s->renew_deadline_ns - s->renew_interval_ns) / 3;
    return third_ns < patience_max_ns ? third_ns : patience_max_ns;
}

int64_t election_settings_slowest_answer_ns(const struct election_settings *s)
{
    int64_t term_ns = election_settings_term_ns(s);
    int64_t after_interval_ns = (term_ns - s->renew_interval_ns) / 4 * 3, after_answer_ns = term_ns / 2;
    return after_interval_ns < after_answer_ns ? after_interval_ns : after_answer_ns;
}

int64_t election_settings_longest_retry_ns(const struct election_settings *s)
{
    return s->retry_period_ns * s->jitter_percent / 100;
}

int64_t election_settings_outage_ns(const struct election_settings *s)
{
    /* A request without an answer may take half of the patience, however little is left of the term (election_request_limit()). The pause
     * after a rejected one is shorter, unless the patience is very short (retry_backoff()). */
    int64_t last_try_ns = time_max(election_settings_patience_ns(s) / 2, ELECTION_PAUSE_LEAST_NS);
    int64_t outage_ns = election_settings_term_ns(s) - s->renew_interval_ns - last_try_ns;
    return outage_ns > 0 ? outage_ns : 0;
}

void election_settings_complete(struct election_settings *s)
{
    if (s->renew_interval_ns == 0)
        s->renew_interval_ns = s->renew_deadline_ns / 3;
    if (s->retry_on_error_ns == 0)
        s->retry_on_error_ns = s->retry_period_ns;
    if (s->judged_lease_ns == 0)
        s->judged_lease_ns = s->lease_duration_ns;
    if (s->stop_timeout_ns == 0) {
        int64_t room = election_settings_kill_ns(s) - s->renew_deadline_ns;
        s->stop_timeout_ns = time_min(room, ELECTION_STOP_TIMEOUT_USUAL_S * NS_PER_S);
    }
}

static int refuse(struct election_settings_problem *ret, enum election_settings_error error, const char *setting, int64_t value,
                  int64_t bound)
{
    if (ret)
        *ret = (struct election_settings_problem){ error, setting, value, bound };
    return -1;
}

static int check_ranges(const struct election_settings *s, struct election_settings_problem *ret)
{
    const struct {
        const char *name;
        int64_t value;
        int64_t least;
    } durations[] = {
        { "lease-duration", s->lease_duration_ns, 1 },
        { "renew-deadline", s->renew_deadline_ns, 1 },
        { "renew-interval", s->renew_interval_ns, 1 },
        { "retry-period", s->retry_period_ns, 1 },
        { "foreign-lease", s->foreign_lease_ns, 1 },
        { "kill-margin", s->kill_margin_ns, 0 },
        { "stop-timeout", s->stop_timeout_ns, INT64_MIN },
        { "peer-lease", s->judged_lease_ns, 1 },
        { "retry-on-error-interval", s->retry_on_error_ns, 1 },
    };
    for (size_t i = 0; i < sizeof durations / sizeof *durations; i++) {
        if (durations[i].value < durations[i].least)
            return refuse(ret, ELECTION_SETTINGS_NOT_POSITIVE, durations[i].name, durations[i].value, durations[i].least);
        if (durations[i].value > longest_ns)
            return refuse(ret, ELECTION_SETTINGS_TOO_LONG, durations[i].name, durations[i].value, longest_ns);
    }

    if (s->jitter_percent < 100)
        return refuse(ret, ELECTION_SETTINGS_JITTER, "jitter", s->jitter_percent, 100);
    if (s->rate_error_ppm < 0 || s->rate_error_ppm >= PPM / 2)
        return refuse(ret, ELECTION_SETTINGS_NOT_POSITIVE, "clock-rate-error", s->rate_error_ppm, 0);
    return 0;
}

int election_settings_check(const struct election_settings *s, struct election_settings_problem *ret)
{
    if (check_ranges(s, ret) < 0)
        return -1;

    if (s->stamp_unit_us == 1 && (s->lease_duration_ns % NS_PER_S || s->lease_duration_ns < 2 * NS_PER_S))
        return refuse(ret, ELECTION_SETTINGS_LEASE_FRACTION, "lease-duration", s->lease_duration_ns, 2 * NS_PER_S);
    if (s->lease_duration_ns <= s->renew_deadline_ns)
        return refuse(ret, ELECTION_SETTINGS_LEASE_OVER_DEADLINE, "lease-duration", s->lease_duration_ns, s->renew_deadline_ns);
    if (s->renew_deadline_ns <= election_settings_longest_retry_ns(s))
        return refuse(ret, ELECTION_SETTINGS_DEADLINE_OVER_RETRY, "renew-deadline", s->renew_deadline_ns,
                      election_settings_longest_retry_ns(s));

    if (s->stamp_unit_us > 1 && s->renew_interval_ns < s->stamp_unit_us * NS_PER_US)
        return refuse(ret, ELECTION_SETTINGS_STAMP_UNIT, "renew-interval", s->renew_interval_ns, s->stamp_unit_us * NS_PER_US);
    if (s->stamp_unit_us > 1 && s->retry_period_ns < s->stamp_unit_us * NS_PER_US)
        return refuse(ret, ELECTION_SETTINGS_STAMP_UNIT, "retry-period", s->retry_period_ns, s->stamp_unit_us * NS_PER_US);

    /* The request limit is at most (D - renew interval)/3. So there is time for two requests whenever the renew interval is below D. */
    if (s->renew_interval_ns + 2 * election_settings_patience_ns(s) >= s->renew_deadline_ns)
        return refuse(ret, ELECTION_SETTINGS_NO_TIME_TO_RENEW, "renew-interval", s->renew_interval_ns, s->renew_deadline_ns);
    /* No server answers within a very short limit, so every request would fail. */
    if (election_settings_patience_ns(s) < REQUEST_LIMIT_LEAST_NS)
        return refuse(ret, ELECTION_SETTINGS_NO_TIME_TO_RENEW, "renew-interval", s->renew_interval_ns,
                      s->renew_deadline_ns - 3 * REQUEST_LIMIT_LEAST_NS);

    int64_t room_ns = election_settings_kill_ns(s) - (s->stop_timeout_ns > 0 ? s->stop_timeout_ns : 0);
    if (s->stop_timeout_ns <= 0 || s->renew_deadline_ns > room_ns)
        return refuse(ret, ELECTION_SETTINGS_NO_TIME_TO_STOP, "renew-deadline", s->renew_deadline_ns, room_ns);
    return 0;
}
