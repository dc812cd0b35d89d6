/** Orders the values of a setting that is an image tag, by the commits that they name. */
import type { Path } from '../../core/approval/index.js'
import { ancestorsMark } from '../../base/stored-marks.js'
import { type OrderEvidence } from '../../domain/deployments/index.js'
import {
  ancestorsToSign,
  compareVersions,
  type GateVersion,
} from '../../tasks/pipeline-gate/index.js'
import type { CliEnvironment } from '../environment.js'
import { cloneOf } from './clone.js'
import { findCommit } from './commit-list.js'

interface Put {
  readonly path: Path
  readonly value: unknown
}

/** Each costs several runs of git. */
export const tagsSearchedMax = 4

/** Returns the first value that names a commit. A number may match a git tag by chance, so it does not count. */
async function findTag(
  puts: readonly Put[],
  environment: CliEnvironment,
): Promise<{ readonly path: Path; readonly evidence: OrderEvidence } | undefined> {
  for (const { path, value } of puts.slice(0, tagsSearchedMax)) {
    const commit = typeof value === 'string' ? await findCommit(value, environment) : undefined
    if (commit === undefined) continue
    const build = { commit, name: undefined }
    return { path, evidence: { build, ancestors: [], goesBack: false, openedIndex: Infinity } }
  }
  return undefined
}

/** Returns the line of the reason that lets a slower job see that it is older. */
export async function ancestorLines(
  puts: readonly Put[],
  environment: CliEnvironment,
): Promise<readonly string[]> {
  const tag = await findTag(puts, environment)
  const ancestors = tag ? await ancestorsToSign(cloneOf(environment), tag.evidence, []) : []
  return ancestors.length === 0 ? [] : [ancestorsMark(ancestors)]
}

export async function namesEarlierCommit(
  puts: readonly Put[],
  other: GateVersion,
  environment: CliEnvironment,
): Promise<boolean> {
  const tag = await findTag(puts, environment)
  const op = other.opened.body.ops.find(({ path }) => path === tag?.path)
  if (tag === undefined || op === undefined || !('value' in op)) return false
  // A clone from before the push lacks the other commit, and then only its signed ancestors count.
  const commit = (await findCommit(op.value, environment)) ?? ''
  const theirs = { ...other, build: { commit, name: undefined } }
  return (await compareVersions(cloneOf(environment), tag.evidence, theirs)) === 'older'
}
