/* The syntax of labels, and of label selectors. Only the API server evaluates a selector. */
#ifndef LEASEHOLD_SETTINGS_LABELS_H
#define LEASEHOLD_SETTINGS_LABELS_H

/* True for KEY=VALUE,... and for "". */
bool labels_are_good(const char *text);
/* True for these, and for the other requirements of `kubectl -l`: KEY==VALUE, KEY!=VALUE, KEY in (A,B), KEY notin (A,B), KEY and !KEY. */
bool labels_selector_is_good(const char *text);

#endif
