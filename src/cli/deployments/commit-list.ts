/** Lists the commits of a deployment for its approvers. The signed field `deploy` has room for a range, not for a list. */
import { readRelease, releaseTargetAt } from '../../domain/kubernetes/index.js'
import { CountersignError } from '../../base/errors.js'
import { ignoreFailure } from '../../base/failures.js'
import { previousOf } from '../../client/changes/index.js'
import { releasesOf, shortCommit, type DeploymentSource } from '../../domain/deployments/index.js'
import type { GateProposal } from '../../tasks/pipeline-gate/index.js'
import type { CountersignClient } from '../../client/api/index.js'
import { proseHoldsSecret } from '../../domain/risk/index.js'
import { reviewLimits } from '../../domain/review/index.js'
import { gitIn } from '../changes/deployment.js'
import type { CliEnvironment } from '../environment.js'
import { isCommit } from './clone.js'

const subjectLengthMax = 100

/** Returns lines for the reason of a change: the commits since what its target has. */
export async function commitLines(
  client: CountersignClient,
  { writes: [write], subject }: Pick<GateProposal, 'writes' | 'subject'>,
  environment: CliEnvironment,
): Promise<readonly string[]> {
  if (write === undefined) return []
  const target = releaseTargetAt(write.path)
  if (target === null) {
    const [deployment] = subject.images
    if (deployment?.source?.commit === undefined) return []
    const previous = await previousOf(client, deployment, {}).catch(ignoreFailure)
    return linesBetween(previous?.source, deployment.source, environment)
  }
  if (write.modRevision === 0) return []
  const read = readRelease(write.value, target)
  if (read.kind !== 'ok' || read.release.source === undefined) return []
  const page = { limit: 1, before: write.modRevision + 1 }
  const current = releasesOf((await client.history(write.path, page)).value)?.current
  return linesBetween(current?.source, read.release.source, environment)
}

/** Lists the commits for a setting whose old and new value are image tags that name commits or git tags. */
export async function commitLinesOfTags(
  before: unknown,
  after: unknown,
  environment: CliEnvironment,
): Promise<readonly string[]> {
  const [from, to] = await Promise.all(
    [before, after].map((value) => findCommit(value, environment)),
  )
  return from && to ? linesBetween({ commit: from }, { commit: to }, environment) : []
}

/** Returns the commit that an image tag names, by its id or by a git tag. */
export async function findCommit(
  value: unknown,
  { workingDirectory, variables }: CliEnvironment,
): Promise<string | undefined> {
  if (typeof value !== 'string' && typeof value !== 'number') return undefined
  const tag = /(?:^|:)(\w[\w.-]{0,127})$/.exec(String(value))?.[1]
  if (tag === undefined) return undefined
  const git = gitIn(workingDirectory, variables)
  for (const name of [
    `refs/tags/${tag}`,
    `refs/tags/v${tag}`,
    ...(/[0-9a-f]{7,64}$/.exec(tag) ?? []),
  ]) {
    const found = await git.run(['rev-parse', '--verify', `${name}^{commit}`]).catch(ignoreFailure)
    if (found !== undefined) return found.trim()
  }
  return undefined
}

/** Returns none unless the working directory is a clone with both commits. */
async function linesBetween(
  { commit: from = '' }: DeploymentSource = {},
  { commit: to = '' }: DeploymentSource = {},
  { workingDirectory, variables }: Pick<CliEnvironment, 'workingDirectory' | 'variables'>,
): Promise<readonly string[]> {
  if (![from, to].every(isCommit)) return []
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
  // Nobody can reword a commit for a pipeline, so a secret is left out instead of refused.
  if (proseHoldsSecret(commit.slice(at + 1)))
    return `  ${shortCommit(commit.slice(0, at))} (left out, because it seems to have a secret)`
  const subject = Array.from(commit.slice(at + 1).replace(/\p{Cc}/gu, ' '))
  const cut = subject.length > subjectLengthMax ? '…' : ''
  return `  ${shortCommit(commit.slice(0, at))} ${subject.slice(0, subjectLengthMax).join('')}${cut}`
}
