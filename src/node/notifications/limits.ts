/** Notices that wait for one webhook; further ones are offered again when the queue is shorter. */
export const noticesWaitingMax = 1000

/** A notice is sent until the receiver takes it, and no longer than this after its event. */
export const noticeLifeMs = 60 * 60 * 1000

/** As Standard Webhooks recommends: some receivers work before they answer. */
export const deliveryTimeoutMs = 15_000

/** Between two attempts with one notice; doubled each time, with jitter. */
export const retryMsMin = 1000
export const retryMsMax = 5 * 60 * 1000

/** People are notified when nothing has followed this long after the first report of a detector. */
export const patienceMs = 60_000

/** People are not notified of a change that programs approve within this time. */
export const approvalPatienceMs = 5000

/** Looked through for news, of incidents and of open changes each; the newest. */
export const lookedThroughMax = 100

/** Paths of a change that a notice lists. */
export const pathsListedMax = 20

/** The author of a change hears this long before it expires, and later of one that has less than four days. */
export const expiryNoticeMsMax = 24 * 60 * 60 * 1000

/** Changes that something has happened to lately, whatever their age. */
export const touchedMax = 100
