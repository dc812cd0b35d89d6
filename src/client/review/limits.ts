export const reviewLimits = {
  /** Above this, the objects with the most lines are folded, so that a large one cannot bury a small one. */
  releaseLinesMax: 300,
  /** The lines that a folded object keeps, for what it runs and with which rights. */
  foldedLinesMax: 16,
  /** In each direction, in the reason of a release. */
  commitsListedMax: 30,
} as const
