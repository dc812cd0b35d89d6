/** Size of a page of metrics. Exceeded: its requests are not counted. See docs/reference/limits.md#exec. */
export const pageBytesMax = 4 * 1024 * 1024
/** Series about requests in a program's metrics. Exceeded: its requests are not counted. */
export const seriesMax = 10_000
/** Time to get a page of metrics. Exceeded: the requests since the last page are not counted. */
export const scrapeMsMax = 5_000
/** Time between two OTLP exports of a program. Exceeded: its requests are not counted. */
export const pushGapMsMax = 12_000
