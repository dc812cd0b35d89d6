/** Limits and timeouts of notifications. See docs/reference/limits.md#webhooks. */

/** Time from the event until delivery. Exceeded: the notification is dropped. */
export const notificationLifeMs = 60 * 60 * 1000
/** Time for one response. Exceeded: it is retried. */
// Standard Webhooks recommends it: some receivers work before they answer.
export const deliveryTimeoutMs = 15_000
/** Time after a change was blamed, with no action; or after its rollback, with no recovery. Exceeded: `incident.open`. */
export const patienceMs = 60_000
/** Time for which replicas of a recent change fail or are silent, while nothing is undone. Exceeded: `incident.open`. */
export const unwellPatienceMs = 20_000
/** Time for which a node is unhealthy as `silent`. A restart takes less. Exceeded: `node.down`. */
export const silencePatienceMs = 20_000
/** Time that a change waits for approvals. Programs approve sooner, and need no notification. Exceeded: `approval.wanted`. */
export const approvalPatienceMs = 5000
/** Time that `approval.wanted` waits for a trial that is under way. Exceeded: it is sent without the result. */
export const trialPatienceMs = 10_000
/** Time that an approved change waits for a check. Exceeded: `check.overdue`. */
export const checkPatienceMs = 5 * 60 * 1000
/** Newest incidents, changes and open changes that are scanned for events. Exceeded: older ones send nothing. */
export const scannedMax = 100
/** Paths listed for one change. Exceeded: the rest is left out. Unlisted. */
export const pathsListedMax = 20
/** Warning time before a change expires; at most a quarter of its lifetime. Exceeded: `change.expiring`. */
export const expiryNoticeMsMax = 24 * 60 * 60 * 1000
/** Warning time before a standing approval expires; at most a quarter of its lifetime. Exceeded: `standing.expiring`. */
export const renewalNoticeMsMax = 7 * 24 * 60 * 60 * 1000
/** Recently updated changes that are scanned, of any age. Exceeded: older ones send nothing. */
export const touchedMax = 100
/** Time that a stage waits for reports after its end. Exceeded: `rollout.overdue`. */
export const reportsPatienceMs = 5 * 60 * 1000
/** Characters of a title or a list of paths. Exceeded: it is cut. Unlisted. */
export const usersTextLengthMax = 400
/** Characters of a comment. Exceeded: it is cut. Unlisted. */
export const quoteLengthMax = 300
/** The window in which a person's comments are counted. Exceeded: the count starts again. */
export const commentWindowMs = 10 * 60 * 1000
/** One person's comments on one change in a window. Exceeded: no notification. */
export const commentNotificationsOfChangeMax = 5
/** One person's comments for one webhook in a window. Exceeded: no notification. */
export const commentNotificationsMax = 10

// Users do not meet the rest.
export const notificationsWaitingMax = 1000
/** Delay between attempts for one notification. It doubles each time, with jitter. */
export const retryMsMin = 1000
export const retryMsMax = 5 * 60 * 1000
/** The failed replicas that the notification of a rollback names. */
export const replicasNamedMax = 5
/** The paths that a chat message shows, and the people that it names or mentions. */
export const pathsShownMax = 3
export const peopleNamedMax = 20
/** A new leader waits this long for the other nodes to say what was delivered. */
export const handOverMsMax = 2000
/** The delivered notices that a node tells another at once, and those that it accepts from others in all. */
export const marksToldMax = 10_000
export const marksKeptMax = 100_000
