/** Lists the commits of a release for its approvers. The signed field `deploy` has room for a range, not for a list. */
import { readRelease, releaseTargetAt } from '../../kubernetes/index.js'
import { CountersignError } from '../../base/errors.js'
import { releasesOf, shortCommit, type DeploymentSource } from '../../client/deployments/index.js'
import type { Proposal } from '../../client/gate/index.js'
import type { CountersignClient } from '../../client/index.js'
import { reviewLimits } from '../../client/review/index.js'
import { gitIn } from '../changes/deployment.js'
import type { CliEnvironment } from '../environment.js'

const subjectLengthMax = 100

/** Returns lines for the reason of a change that writes a release, and none for any other. */
export async function commitLines(
  client: Pick<CountersignClient, 'history'>,
  { writes: [write] }: Pick<Proposal, 'writes'>,
  environment: CliEnvironment,
): Promise<readonly string[]> {
  const target = write === undefined ? null : releaseTargetAt(write.path)
  if (write === undefined || target === null || write.modRevision === 0) return []
  const read = readRelease(write.value, target)
  if (read.kind !== 'ok' || read.release.source === undefined) return []
  const page = { limit: 1, before: write.modRevision + 1 }
  const current = releasesOf((await client.history(write.path, page)).value)?.current
  return linesBetween(current?.source, read.release.source, environment)
}

/** Returns none unless the working directory is a clone with both commits. */
async function linesBetween(
  { commit: from = '' }: DeploymentSource = {},
  { commit: to = '' }: DeploymentSource = {},
  { workingDirectory, variables }: Pick<CliEnvironment, 'workingDirectory' | 'variables'>,
): Promise<readonly string[]> {
  if (![from, to].every((commit) => /^[0-9a-f]{7,64}$/.test(commit))) return []
  const git = gitIn(workingDirectory, variables)
  try {
    // A shallow clone would leave commits out without a word.
    if ((await git.run(['rev-parse', '--is-shallow-repository'])).trim() !== 'false') return []
    const list = async (range: string, heading: string): Promise<readonly string[]> => {
      const count = Number(await git.run(['rev-list', '--count', '--no-merges', range, '--']))
      if (count === 0) return []
      const options = ['-z', '--no-merges', `--max-count=${reviewLimits.commitsListedMax}`]
      const log = await git.run(['log', ...options, '--format=%H %s', range, '--'])
      const lines = log.split('\0').filter(Boolean).map(lineOf)
      const more = count > lines.length ? [`  and ${count - lines.length} more`] : []
      return [heading, ...lines, ...more]
    }
    return [
      ...(await list(`${from}..${to}`, `Commits since ${shortCommit(from)}:`)),
      ...(await list(`${to}..${from}`, 'Commits of the current release that this one lacks:')),
    ]
  } catch (thrown) {
    if (thrown instanceof CountersignError) return []
    throw thrown
  }
}

function lineOf(commit: string): string {
  const at = commit.indexOf(' ')
  const subject = Array.from(commit.slice(at + 1).replace(/\p{Cc}/gu, ' '))
  const cut = subject.length > subjectLengthMax ? '…' : ''
  return `  ${shortCommit(commit.slice(0, at))} ${subject.slice(0, subjectLengthMax).join('')}${cut}`
}
