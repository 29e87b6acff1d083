/* The table of all settings. The options of the library, flags, LEASEHOLD_… variables, the options file and the manual page are made from
 * it.
 *
 * Here: names, types, ranges, defaults, help messages, and the meaning of values. Not here: reading argv, options files (src/camel), and
 * what a setting does. The public functions of leasehold_options are declared in leasehold/leasehold.h. */
#ifndef LEASEHOLD_SETTINGS_OPTIONS_H
#define LEASEHOLD_SETTINGS_OPTIONS_H

#include <leasehold/leasehold.h>
#include <stddef.h>
#include <stdint.h>

#include "base/message.h"
#include "election/record.h"
#include "election/settings.h"
#include "settings/traits.h"

enum {
    SETTING_TEXT_MAX = 16384,    /* bytes of any value; the longest is a certificate with its chain */
    SETTING_NAME_MAX = 253,      /* bytes of the name of an object or group, a DNS subdomain */
    SETTING_SELECTOR_MAX = 1024, /* bytes of a label selector */
    SETTING_LABEL_MAX = 320,     /* bytes of one KEY=VALUE */
    SETTING_VARIABLE_MAX = 64,   /* bytes of the name of a variable, with its NUL */
};

enum setting_type {
    SETTING_TEXT = 0, /* at most `most` bytes */
    SETTING_NAME,     /* a DNS subdomain of 1 to 253 bytes */
    /* With a unit: 15s, 500ms, 1m30s. `least` and `most` are in ns. A sign is allowed only if `least` is below 0. */
    SETTING_DURATION,
    SETTING_FACTOR,  /* like 1.2; `least` and `most` are in hundredths */
    SETTING_PERCENT, /* like 1% or 0.5%; `least` and `most` are in parts per million */
    SETTING_YES_NO,  /* yes, no; true, false; on, off; 1, 0; in upper or lower case */
    SETTING_CHOICE,  /* one of `choices` */
    /* At most `most` bytes, which may contain line breaks. It is never shown in a message, and overwritten before it is freed. */
    SETTING_SECRET,
    SETTING_LABELS,         /* KEY=VALUE,...; at most `most` bytes */
    SETTING_LABEL_SELECTOR, /* as for `kubectl -l`; "" selects all; at most `most` bytes */
    /* Several texts, one on each line, at most `most` bytes together. On the command line the flag can be repeated. */
    SETTING_LINES,
};

/* The traits of an option: where it is used, and how it is read. Each command shows only its own settings in its help. */
enum {
    /* How to reach the API server: all commands that send requests. */
    SETTING_FOR_SERVER = 1 << 0,
    /* May be different for each group of a service (the overrides of leasehold_group_open()). */
    SETTING_FOR_GROUP = 1 << 1,
    SETTING_FOR_CANDIDATE = 1 << 2, /* only for candidates: run, candidate */
    SETTING_FOR_OBSERVER = 1 << 3,  /* also for observers: status, watch, wait */
    /* Only for programs that link the library. The commands have no flag for it, and its environment variable is ignored. */
    SETTING_FOR_LIBRARY = 1 << 4,
    SETTING_FOR_MEMBERS = 1 << 5,    /* selects the Pods that are members: members, watch */
    SETTING_IS_RARE = 1 << 6,        /* for unusual timing, clocks or peers; the help has a section of its own for these */
    SETTING_FOR_RELEASE = 1 << 7,    /* also for `leasehold release`, which ends the lease of a killed candidate */
    SETTING_HAS_NO_KEY = 1 << 8,     /* a file of settings cannot set this flag: it may be an application's, which has such a key itself */
    SETTING_TAKES_NO_VALUE = 1 << 9, /* not even =yes or =no */
    SETTING_NAMES_TARGET = 1 << 10,  /* of `inject`, which has only one: a second value is an error */
    SETTING_IS_IGNORED = 1 << 11,    /* a flag that stored settings may name: it is read, but has no effect, and no help lists it */
};

enum setting_id {
    SETTING_KUBECONFIG = 0,
    SETTING_CONTEXT,
    SETTING_CLUSTER,
    SETTING_USER,
    SETTING_SERVER,
    SETTING_TLS_SERVER_NAME,
    SETTING_INSECURE_SKIP_TLS_VERIFY,
    SETTING_CREDENTIALS_OVER_HTTP,
    SETTING_CERTIFICATE_AUTHORITY,
    SETTING_CERTIFICATE_AUTHORITY_DATA,
    SETTING_CLIENT_CERTIFICATE,
    SETTING_CLIENT_CERTIFICATE_DATA,
    SETTING_CLIENT_KEY,
    SETTING_CLIENT_KEY_DATA,
    SETTING_CLIENT_KEY_PASSPHRASE,
    SETTING_TOKEN,
    SETTING_TOKEN_FILE,
    SETTING_USERNAME,
    SETTING_PASSWORD,
    SETTING_AS,
    SETTING_AS_UID,
    SETTING_AS_GROUP,
    SETTING_AS_USER_EXTRA,
    SETTING_IN_APPLICATION,
    SETTING_NAMESPACE,
    SETTING_LOCK,
    SETTING_LOCK_NAME,
    SETTING_IDENTITY,
    SETTING_LEASE_DURATION,
    SETTING_RENEW_DEADLINE,
    SETTING_RENEW_INTERVAL,
    SETTING_RETRY_PERIOD,
    SETTING_JITTER,
    SETTING_STOP_TIMEOUT,
    SETTING_KILL_MARGIN,
    SETTING_CLOCK_RATE_ERROR,
    SETTING_FOREIGN_LEASE,
    SETTING_PEER_LEASE,
    SETTING_MAX_CLOCK_SKEW,
    SETTING_RETRY_ON_ERROR_INTERVAL,
    SETTING_USER_AGENT,
    SETTING_CONFIRM_STOP,
    SETTING_EXIT_IF_LATE,
    SETTING_EXTENDED_EVENTS,
    SETTING_SELECTOR,
    SETTING_MEMBER_PODS,
    SETTING_WATCH_REFRESH_INTERVAL,
    SETTING_LEADER_ADDRESS,
    SETTING_STATISTICS,
    SETTING_BALANCE,
    SETTING_ON_RETURN,
    SETTING_LABEL_POD,
    SETTING_KUBERNETES_EVENTS,
    SETTING_EXEC_PLUGINS,
    SETTING_LOCAL_LOCK,
    SETTING_PRIORITY,
    SETTING_PLACE,
    SETTING_OUTLIVE,
    SETTING_OUTLIVE_KEY_FILE,
    SETTING_OUTLIVE_ADDRESS,
    SETTINGS
};

/* An option: a row of settings_table, or of the flags of one command. The library knows only the former. A flag has no default_text, and
 * its command checks its value (cli/options/command.h). */
struct setting {
    const char *name;        /* "lease-duration": the name of the option, of the flag (after --), and in an options file */
    int letter;              /* of its short form, as in kubectl; 0: none */
    const char *placeholder; /* in usage lines: "DURATION"; NULL: a flag that needs no value */
    /* The default in the form of a value. "": there is none, or default_note says where it comes from. */
    const char *default_text;
    /* For the help, in place of default_text: where the default comes from. NULL: none. */
    const char *default_note;
    const char *choices; /* CHOICE: "lease|configmap"; other types: NULL */
    const char *help;    /* a message without its full stop */
    enum setting_type type;
    unsigned traits;
    int64_t least, most;
};

/* Indexed by enum setting_id. */
extern const struct setting settings_table[SETTINGS];

/* Returns the default of a setting for this kind of lock: Camel's own default for a ConfigMap, if there is one, else default_text. The
 * string is static. */
const char *setting_default(enum setting_id id, const char *lock);

/* Returns the setting with this name, or NULL. */
const struct setting *setting_find(const char *name);

/* Writes the name of an option's variable: LEASEHOLD_LEASE_DURATION for lease-duration. Returns `ret`. */
const char *setting_variable(const char *name, char ret[SETTING_VARIABLE_MAX]);
/* The same, but returns the value of the variable. NULL: it is not set, or empty. */
const char *setting_in_environment(const char *name, char ret_variable[SETTING_VARIABLE_MAX]);

/* Returns the setting that a misspelt name was probably meant for: the one with the longest common beginning. NULL if fewer than three
 * characters are the same. */
const struct setting *setting_nearest(const char *name);

/* Reads the text of a single value. Returns 0 and its number, in the unit described at enum setting_type. YES_NO: 1 or 0. CHOICE: the
 * index. Texts and labels: their size. If the value is not valid, returns LEASEHOLD_ERR_OPTION with a message. `ret` may be NULL. */
int setting_parse(const struct setting *setting, const char *value, int64_t *ret, char message[MESSAGE_MAX]);

/* Reads a word for yes or no in upper or lower case: yes, true, on, 1, and their opposites. Returns 1, 0, or -1 for any other word. */
int setting_truth(const char *value);

/* Returns the form in which a value is stored. For example, "true" and "on" become "yes", so that stored values can be compared. Returns
 * `value` itself or a static string. */
const char *setting_spelling(const struct setting *setting, const char *value);

/* Writes a duration in the usual form: "15s", "500ms", "1m30s", "13.2s". It has at most three digits after the point. */
enum { SETTING_DURATION_MAX = 40 };
void setting_duration_text(int64_t ns, char ret[SETTING_DURATION_MAX]);

/* ---- values ---- */

struct dialect;

struct setting_value {
    char *text; /* as setting_spelling() returns it; NULL: not set */
    int64_t number;
    char *origin; /* "FILE:LINE", "variable NAME"; NULL: an option, or a call of the program */
};

/* The settings that name a lock: namespace, lock and lock-name. */
enum { SETTINGS_OF_LOCK = SETTING_LOCK_NAME - SETTING_NAMESPACE + 1 };

static inline bool setting_names_lock(size_t id)
{
    return id >= SETTING_NAMESPACE && id <= SETTING_LOCK_NAME;
}

/* What a settings file says about locks besides its values. Read it with settings/locks.h. */
struct lock_hints {
    bool name_is_prefix;                      /* a Lease is named LOCK_NAME-GROUP, as in Camel */
    char camels_prefix[SETTING_NAME_MAX + 1]; /* a released Camel with this file uses the Leases PREFIX-GROUP; "": none does */
    /* How earlier releases read the file, see camel/former.h. Indexed from SETTING_NAMESPACE. */
    struct former_value {
        bool counts;                     /* false: no file was read, or the setting was overridden */
        char text[SETTING_NAME_MAX + 1]; /* "": not set */
    } former[SETTINGS_OF_LOCK];
};

enum { OPTIONS_WARNINGS_MAX = 20 };

/* An option of a command. */
struct option_other {
    struct option_other *next;
    char *name, *value, *origin;
};

struct leasehold_options {
    struct setting_value values[SETTINGS];
    /* Derived from other settings, and used if these three are not set. "": use the default. */
    char lease_duration[SETTING_DURATION_MAX], renew_deadline[SETTING_DURATION_MAX], retry_period[SETTING_DURATION_MAX];
    leasehold_log_fn *log;
    void *log_user;
    void *host; /* for the host only, borrowed: a test stores its simulated world here */
    struct program_traits traits;
    /* Names that an options file may contain although they are not settings, because they are options of a command. Borrowed; ends with
     * NULL. NULL: there are none. */
    const char *const *other_names;
    struct option_other *others;
    /* The command overrides the setting, or does not use it. So in a file its placeholders need no value. */
    bool is_needless[SETTINGS];
    /* The value is a credential that only the present `server` may get. Setting another server removes it. */
    bool is_tied_to_server[SETTINGS];
    bool has_doubtful_server; /* a file names it by a key that may be an application's, so it may be no API server */
    struct lock_hints locks;
    /* About the files that were loaded. A service logs them when it opens. */
    char *warnings[OPTIONS_WARNINGS_MAX];
    size_t warning_count;
    char error[MESSAGE_MAX];
};

/* Ends a public function that takes options: stores the message about `error` for leasehold_options_error(). `message` NULL or "": that
 * of leasehold_strerror(). If `error` is not negative, there is no message. Returns `error`. `o` may be NULL. */
int options_result(leasehold_options *o, int error, const char *message);
/* The same for an argument of this name that is wrong. Returns LEASEHOLD_ERR_ARGUMENT. */
int options_refuse(leasehold_options *o, const char *argument);

/* Returns the text of the value that is set, else of the derived one, else of the default for this kind of lock. Never NULL. */
const char *options_value(const leasehold_options *o, enum setting_id id);
/* Returns the number of this value, as setting_parse() does. 0 if the setting has neither a value nor a default. */
int64_t options_number(const leasehold_options *o, enum setting_id id);
/* Returns the kind of lock. */
const struct dialect *options_dialect(const leasehold_options *o);

/* Sets a duration that was computed from valid settings. Returns 0 or LEASEHOLD_ERR_MEMORY. */
int options_set_duration(leasehold_options *o, enum setting_id id, int64_t ns);

/* Adds a line to a setting of several lines, or labels to a selector. Returns what leasehold_options_set() returns. */
int options_add(leasehold_options *o, enum setting_id id, const char *value);

/* Notes where the value of a setting comes from, if it has one. Returns 0 or LEASEHOLD_ERR_MEMORY. */
int options_set_origin(leasehold_options *o, enum setting_id id, const char *origin);

/* Adds a warning. The last one for which there is room says that there are more. Returns 0 or LEASEHOLD_ERR_MEMORY. */
int options_warn(leasehold_options *o, const char *format, ...) __attribute__((format(printf, 2, 3)));
void options_forget_warnings(leasehold_options *o);

/* Moves all values that are set in `from` into `o`, and frees `from`. */
void options_move(leasehold_options *o, leasehold_options *from);

/* True if `name` is one of `other_names`. */
bool options_knows_other(const leasehold_options *o, const char *name);

/* options_other() returns the value of such an option, or NULL if it is not set. `o` owns the value.
 * options_set_other() copies `value` and returns 0 or LEASEHOLD_ERR_MEMORY. */
char *options_other(const leasehold_options *o, const char *name);
int options_set_other(leasehold_options *o, const char *name, const char *value, const char *origin);

/* Combines the settings of a service with the overrides of a group, which may be NULL. Returns 0 and *ret, to be freed with
 * leasehold_options_unref(). Else LEASEHOLD_ERR_MEMORY, or LEASEHOLD_ERR_OPTION with a message if an override is not SETTING_FOR_GROUP. */
int options_merge(const leasehold_options *base, const leasehold_options *overrides, leasehold_options **ret, char message[MESSAGE_MAX]);

/* Returns how long to wait for a holder whose record has no lease duration: foreign-lease if it is set, else peer-lease if it is set, else
 * the default of foreign-lease. */
int64_t options_foreign_lease(const leasehold_options *o);

/* Makes the durations of an election, and checks them. Returns 0 and *ret. If they break a rule, returns LEASEHOLD_ERR_SETTINGS with a
 * message that shows the numbers, and does not change *ret. */
int options_election(const leasehold_options *o, struct election_settings *ret, char message[MESSAGE_MAX]);
/* The same without a message, whose advice can need a long search. Returns whether the durations are valid. */
bool options_try_election(const leasehold_options *o, struct election_settings *ret);
/* The same for a library whose work runs in its own process. */
bool options_try_library_election(const leasehold_options *o, struct election_settings *ret);

/* Returns true if Kubernetes accepts `name` as the name of an object, that is a DNS subdomain (RFC 1123): lower case letters, digits, '-'
 * and '.', at most 253 bytes. Else returns false and a message. In this message, `what` says which name is wrong, for example "group". */
bool options_name_is_good(const char *what, const char *name, char message[MESSAGE_MAX]);

#endif
