/** `get --format` cannot know which file its output replaces. A file of that format that is written later may be it. */
import { stat } from 'node:fs/promises'
import type { LocalState } from './local-state.js'

export interface Printed {
  readonly format: string
  readonly revision: number
  readonly atMs: number
}

export async function notePrinted(
  state: LocalState,
  below: string,
  printed: Printed,
): Promise<void> {
  await state.write(['printed', below, printed.format], printed)
}

/** Returns the revision that the file may have been exported at, or 0. */
export async function readPrinted(
  state: LocalState,
  below: string,
  format: string,
  file = '',
): Promise<number> {
  const printed = (await state.read(['printed', below, format])) as Printed | undefined
  if (printed === undefined) return 0
  return (await stat(file)).mtimeMs >= printed.atMs - fileClockLagMs ? printed.revision : 0
}

/** Some file systems round a file's time down to whole seconds. */
const fileClockLagMs = 1000
