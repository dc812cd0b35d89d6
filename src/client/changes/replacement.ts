/** Bases a change on the values from before a running rollout, so that it can take that rollout's place. */
import {
  features,
  replacedBy,
  replacesPath,
  type Hex16,
  type Path,
  type ProposeBody,
} from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { badInput } from '../../base/failures.js'
import { shortId } from '../../base/short-id.js'
import type { ChangeView, DiffView } from '../../domain/queries/index.js'
import { requestOf, type ProposalSource } from '../api/index.js'
import { requireLevel, type ClusterReads } from '../api/internal.js'
import { isSameWritten } from '../../domain/differences/index.js'
import { openChange } from '../../domain/review/index.js'
import type { ChangeRequest } from './change-request.js'
import { findChangeId } from './read-change.js'

/** Adds the rollout's other writes to the request. `source` reads the rollout's paths as they were before it. */
export async function asReplacement(
  client: ClusterReads,
  request: ChangeRequest,
  clusterId: string,
): Promise<{ readonly request: ChangeRequest; readonly source: ProposalSource }> {
  if (request.replaces === undefined) return { request, source: client }
  const changeId = await findChangeId(client, request.replaces)
  const { value: change } = await client.getChange(changeId)
  const rollBackFirst = `Roll it back, and then propose your change without --replace: countersign rollback ${shortId(changeId)}`
  const why = whyNotReplaceable(change)
  if (why !== undefined) {
    const message = `Change ${shortId(changeId)} cannot be replaced: ${why}.`
    throw badInput(message, 'Run the command again without --replace.')
  }
  await requireLevel(client, features.replacements)
  const { opened } = openChange(change, { changeId, clusterId })
  const base = new Map(opened.body.base.map(({ path, modRevision }) => [path, modRevision]))
  const added = request.ops.find(({ action, path }) => action === 'delete' && base.get(path) === 0)
  if (added !== undefined) {
    throw badInput(
      `A replacement cannot delete ${added.path}, which the rollout adds.`,
      rollBackFirst,
    )
  }
  const own = new Set(request.ops.map(({ path }) => path))
  const { ops, notSecret = [] } = requestOf(opened, false)
  return {
    request: {
      // The fix of a rotation must not make the retired secret restorable again.
      ...(opened.body.rollback && { rollback: opened.body.rollback }),
      ...request,
      ops: [...request.ops, ...ops.filter(({ path }) => !own.has(path))],
      notSecret: [...(request.notSecret ?? []), ...notSecret],
      asserts: [...request.asserts, { path: replacesPath(changeId), modRevision: 0 }],
      dependsOn: request.dependsOn.filter((id) => id !== changeId),
      // Without stages, the fix would reach all replicas at once.
      ...(request.stages === undefined &&
        opened.body.stages && { stages: opened.body.stages, isPlanCopied: true }),
    },
    source: readingAt(client, base),
  }
}

export function refuseMereRollback(body: ProposeBody, diff: readonly DiffView[]): void {
  const replaced = replacedBy(body)
  if (replaced === undefined || diff.some(({ before, after }) => !isSameWritten(before, after)))
    return
  throw badInput(
    'These are the values from before the rollout.',
    `Roll it back instead: countersign rollback ${shortId(replaced)}`,
  )
}

export async function isReplaceable(client: ClusterReads, changeId: Hex16): Promise<boolean> {
  return whyNotReplaceable((await client.getChange(changeId)).value) === undefined
}

function whyNotReplaceable({ state, rollout, wayBack: rollback }: ChangeView): string | undefined {
  if (state !== 'ACTIVE') return `it is ${state}`
  if (rollout === undefined || rollout.state === 'everywhere') return 'it has reached all replicas'
  if (rollback?.stays.length !== 0) return 'an emergency has overwritten a part of it'
  return rollback.steps.length === 0 ? 'it has no rollback' : undefined
}

function readingAt(client: ClusterReads, base: ReadonlyMap<Path, number>): ProposalSource {
  return {
    notAfter: () => client.notAfter(),
    list: (prefix, options) => client.list(prefix, options),
    async get(path, options) {
      const modRevision = base.get(path)
      if (modRevision === undefined) return client.get(path, options)
      const { value, revision } = await client.history(path, { limit: 1, before: modRevision + 1 })
      const [write] = value
      if (write === undefined || write.content.kind === 'deleted') {
        throw new CountersignError('UNKNOWN_PATH', `${path} had no value before the rollout.`)
      }
      const { content, changeId } = write
      return { value: { path, content, changeId, modRevision, createRevision: 0 }, revision }
    },
  }
}
