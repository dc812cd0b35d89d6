/** Marks all files of a plan as those of its service, also those that need no new content. */
import { messageOf } from '../../base/errors.js'
import { followLinks } from '../../base/replace-file.js'
import { markFile } from '../file-marks.js'
import { statsOf } from '../host-files.js'
import type { AgentPlan } from './read-plan.js'

/** Returns warnings. A missing mark must not keep a service from its files. */
export async function markPlan(
  { service, files, release, memory }: AgentPlan,
  which: 'all' | 'existing' = 'all',
): Promise<string[]> {
  // No other system runs trials or confines checks.
  if (process.platform !== 'linux') return []
  const warnings: string[] = []
  for (const file of [...files.map(({ to }) => to), release?.engine?.to, memory]) {
    if (file === undefined) continue
    const target = await followLinks(file).catch(() => file)
    const stats = statsOf(target)
    if (stats === undefined ? which === 'existing' : !stats.isFile()) continue
    await markFile(target, service).catch((thrown: unknown) => {
      if (stats === undefined || (stats.mode & 0o004) === 0) return
      warnings.push(
        `${file} cannot be marked as a file of ${service} (${messageOf(thrown)}). A trial of another service that uses its folder can read it. Let the agent write to that folder, or give the file a mode such as "0640" in the plan.`,
      )
    })
  }
  return warnings
}
