/** Limits of what a reviewer sees at first. See docs/reference/limits.md#reviewing-a-change. */
export const reviewLimits = {
  /** Lines of differing fields in a release. Exceeded: fields that run and grant nothing are only counted. */
  releaseLinesMax: 300,
  /** Lines of an old value that is deleted, or replaced by one line. Exceeded: the terminal only counts them. */
  goneLinesMax: 20,
  /** Commits in the reason of a release, in each direction. Exceeded: the rest is counted. Unlisted. */
  commitsListedMax: 30,

  // Users do not meet the rest.
  /** The line that says in a list or a notice what a change does. */
  differenceLengthMax: 160,
} as const
