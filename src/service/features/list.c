#include "service/features/list.h"

const struct feature *const feature_list[FEATURES] = {
    [FEATURE_OTHER_LOCKS] = &other_locks_feature,
    [FEATURE_RESTORED] = &restored_feature,
    [FEATURE_HANDOVER] = &handover_feature,
    [FEATURE_STOP_NOTE] = &stop_note_feature,
    [FEATURE_ROLLOUT] = &rollout_feature,
    [FEATURE_PREEMPTION] = &preemption_feature,
    [FEATURE_WITHDRAWALS] = &withdrawals_feature,
    [FEATURE_HEIRS] = &heirs_feature,
    [FEATURE_RECORD_AGE] = &record_age_feature,
    [FEATURE_LONG_WAIT] = &long_wait_feature,
    [FEATURE_ONCE_EVERY] = &once_every_feature,
    [FEATURE_POD_LABEL] = &pod_label_feature,
    [FEATURE_KUBERNETES_EVENTS] = &kubernetes_events_feature,
    [FEATURE_LABEL_REPAIR] = &label_repair_feature,
    [FEATURE_REMINDER] = &reminder_feature,
    [FEATURE_LATE_WORK] = &late_work_feature,
    [FEATURE_RELIEF] = &relief_feature,
};
