/** Finds the files of other services that a check must not read. It sees the whole machine, which is too large to search. */
import path from 'node:path'
import type { CheckPlan } from '../file-agent/index.js'
import { findForeignFiles, isForeign } from '../file-marks.js'
import { realPathOf } from '../host-files.js'

const usualFolders = ['/etc', '/usr/local/etc', '/opt', '/srv']
const depthMax = 4

/** The owner can hand such a file over by naming it in `copy`. Naming its folder is not enough. */
export function isWithheld({ service, check }: CheckPlan, file: string): boolean {
  const real = realPathOf(file)
  return isForeign(real, service) && !check.copies.map(realPathOf).includes(real)
}

export function findWithheldFiles(plan: CheckPlan): string[] {
  const { service, files, memory, check } = plan
  const ownFolders = [memory, check.program, ...check.parameters, ...files.map(({ to }) => to)]
    .filter((file) => path.isAbsolute(file))
    .map((file) => path.dirname(file))
  return findForeignFiles(service, [...usualFolders, ...ownFolders], depthMax).filter((file) =>
    isWithheld(plan, file),
  )
}
