/** Limits of the calls to GitHub, GitLab and Gitea. See docs/reference/limits.md#pull-requests. */
export const forgeLimits = {
  /** The comment. Exceeded: it says how many lines are left out. */
  // GitHub takes 65,536 characters, and the other two take more.
  commentBytesMax: 60_000,
  /** The text of the status. GitHub takes 140 characters, and the other two take more. Exceeded: it is cut. Unlisted. */
  summaryCharactersMax: 140,
  /** Pages of 100 comments or pull requests that are searched. Exceeded: `FORGE_REFUSED`. Unlisted. */
  pagesMax: 100,
  /** The wait for one answer. Exceeded: the call is tried again. */
  answerMsMax: 30_000,
  /** The wait for the end of a rate limit. Exceeded: `FORGE_UNAVAILABLE`. */
  pauseMsMax: 600_000,
  /** Attempts of one call. Exceeded: `FORGE_UNAVAILABLE`. */
  attemptsMax: 4,
} as const
