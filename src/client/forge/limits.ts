export const forgeLimits = {
  /** GitHub takes 65,536 characters, and the other two take more. */
  commentBytesMax: 60_000,
  /** GitHub takes 140 characters, and the other two take more. */
  summaryCharactersMax: 140,
  /** A page has 100 comments or pull requests. */
  pagesMax: 100,
  answerMsMax: 30_000,
  attemptsMax: 4,
} as const
