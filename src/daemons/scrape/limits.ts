/** Size of a page of metrics. Exceeded: its requests are not counted. See docs/reference/limits.md#exec. */
export const pageBytesMax = 4 * 1024 * 1024
/** Series about requests on a page of metrics. Exceeded: its requests are not counted. */
export const seriesMax = 10_000
/** Time to get a page of metrics. Exceeded: the requests since the last page are not counted. */
export const scrapeMsMax = 5_000
