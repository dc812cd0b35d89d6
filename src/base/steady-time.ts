/** Returns a clock that begins at the wall clock's time and ignores its jumps. It may stand still while the machine sleeps. */
export function steadyFrom(wallMs: number): () => number {
  const originMs = wallMs - performance.now()
  return () => Math.round(originMs + performance.now())
}

/** The steady clock of this process. */
export const steadyNow: () => number = steadyFrom(Date.now())
