import { isSystemPath, openStates, type ChangeState } from '../../core/approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { CountersignError } from '../../base/errors.js'
import { openEvidence, type CountersignClient } from '../../client/api/index.js'
import { changeStates } from '../../domain/changes/index.js'
import { plainWords } from '../../domain/wording/index.js'
import { recoveredText } from '../../domain/incidents/words/index.js'
import { readEvidence } from '../../domain/incidents/index.js'
import { describeTimeline } from '../../domain/queries/index.js'
import {
  adoptionIfKnown,
  findChangeId,
  readChange,
  readReplicas,
  type ClusterAccess,
  readTemporaryValues,
  temporaryChangeText,
} from '../../client/changes/index.js'
import { checkNamedFile, trustInFolder } from '../../tasks/verify-log/index.js'
import { timeText } from '../../base/time-text.js'
import { defineTool, type Tool } from './tool.js'
import {
  changeOf,
  plainContent,
  summaryOf,
  replicasOf,
  type SeenRevisions,
  type McpWording,
} from './views.js'

export const changeArgument = {
  type: 'string',
  description: 'Id of the change, or a unique prefix of it with at least 4 digits.',
}

const limitArgument = (usual: number) => ({
  type: 'integer',
  minimum: 1,
  maximum: 1000,
  default: usual,
  description: 'Maximum number of results.',
})

export function readingTools(
  access: ClusterAccess,
  client: CountersignClient,
  shown: SeenRevisions,
  wording: McpWording,
): readonly Tool[] {
  return [
    defineTool<{ readonly path: string; readonly limit: number }>({
      name: 'read_configuration',
      title: 'Read the configuration',
      description:
        'The value at a path, or all values under a prefix that ends in "/". Policies, people and schemas are under /sys/.',
      takes: {
        path: {
          type: 'string',
          pattern: '^/',
          description: '/prod/payments/timeout_ms, /prod/payments/, or / for everything.',
        },
        limit: limitArgument(200),
      },
      needs: ['path'],
      async run({ path, limit }) {
        const { value, revision } = await readAt(client, path)
        const found = path === '/' ? value.filter((entry) => !isSystemPath(entry.path)) : value
        const entries = found.slice(0, limit)
        shown.read(entries)
        const paths = new Set(entries.map((entry) => entry.path))
        const temporary = await readTemporaryValues(client, (at) => paths.has(at))
        const endOf = (at: string): { readonly temporary?: string } => {
          const change = temporary.get(at)?.change
          return change ? { temporary: `Set by ${temporaryChangeText(change)}.` } : {}
        }
        return {
          revision,
          entries: entries.map((entry) => ({
            path: entry.path,
            value: plainContent(entry.content),
            modRevision: entry.modRevision,
            ...endOf(entry.path),
          })),
          omitted: found.length - entries.length,
        }
      },
    }),
    defineTool<{
      readonly state?: ChangeState | 'WAITING'
      readonly author?: string
      readonly path?: string
      readonly limit: number
    }>({
      name: 'list_changes',
      title: 'List changes',
      description: 'Proposed changes, newest first: their state, author, paths and difference.',
      takes: {
        state: {
          type: 'string',
          enum: ['WAITING', ...changeStates.filter((state) => state !== 'SUPERSEDED')],
          description: 'WAITING: those that are not active yet, OPEN and APPROVED.',
        },
        author: { type: 'string', description: 'Who proposed them.' },
        path: { type: 'string', description: 'A path that they touch, or a prefix.' },
        limit: limitArgument(20),
      },
      async run({ state, author, path, limit }) {
        const states = state === 'WAITING' ? openStates : state && [state]
        const { value, revision } = await client.listChanges({
          limit,
          withDifference: true,
          ...definedFields({ states, author, prefix: path }),
        })
        return { revision, changes: value.map(summaryOf) }
      },
    }),
    defineTool<{ readonly change: string }>({
      name: 'explain_change',
      title: 'Explain a change',
      description:
        'One change: what it alters, why it is blocked, whose approval is missing and who can give it, what people said, its risk findings, whether it is live (which replicas run it, and which refused it), and what to do next.',
      takes: { change: changeArgument },
      needs: ['change'],
      async run({ change }) {
        const found = await readChange(access, client, change)
        return changeOf({ ...found, ...(await readReplicas(client, found.change)) }, wording)
      },
    }),
    defineTool<{ readonly path: string; readonly limit: number }>({
      name: 'read_history',
      title: 'Read the history of a path',
      description: 'Who wrote a path, when, what, and who approved it; newest first.',
      takes: {
        path: {
          type: 'string',
          pattern: '^/',
          description: 'For example /prod/payments/timeout_ms',
        },
        limit: limitArgument(20),
      },
      needs: ['path'],
      async run({ path, limit }) {
        const { value, revision } = await client.history(path, { limit })
        const writes = value.map(
          ({ content, at, modRevision, changeId, title, author, approvers, standing, isEnd }) => ({
            value: plainContent(content),
            deleted: content.kind === 'deleted',
            at: timeText(at),
            modRevision,
            change: changeId,
            title,
            author,
            approvers,
            ...definedFields({ standingApproval: standing, isEnd }),
          }),
        )
        return { path, revision, writes }
      },
    }),
  ]
}

/** Models often omit the trailing "/" of a prefix, so a path without a value is also tried as a prefix. */
async function readAt(client: CountersignClient, path: string) {
  if (path.endsWith('/')) return client.list(path)
  try {
    const { value, revision } = await client.get(path)
    return { value: [value], revision }
  } catch (thrown) {
    if (!(thrown instanceof CountersignError) || thrown.code !== 'UNKNOWN_PATH') throw thrown
    const below = await client.list(`${path}/`)
    if (below.value.length === 0) throw thrown
    return below
  }
}

export function evidenceTools(access: ClusterAccess, client: CountersignClient): readonly Tool[] {
  return [
    defineTool<{ readonly limit: number }>({
      name: 'list_incidents',
      title: 'List incidents',
      description: 'Changes that were blamed for an incident or rolled back, newest first.',
      takes: { limit: limitArgument(20) },
      async run({ limit }) {
        const { value, revision } = await client.listIncidents({ limit })
        const incidents = value.map(({ changeId, title, state, trigger, detectedAt }) => ({
          change: changeId,
          title,
          state,
          noticed: timeText(detectedAt),
          ...definedFields({ signal: trigger }),
        }))
        return { revision, incidents }
      },
    }),
    defineTool<{ readonly change: string }>({
      name: 'explain_incident',
      title: 'Explain an incident',
      description: 'What a change did to which metric, what the detectors saw, and what followed.',
      takes: { change: changeArgument },
      needs: ['change'],
      async run({ change }) {
        const changeId = await findChangeId(client, change)
        const { value } = await client.getIncident(changeId)
        const { title, state, obstacle, detections } = value
        const adoption = await adoptionIfKnown(client, changeId)
        return {
          change: changeId,
          title,
          state,
          timeline: describeTimeline(value).map(({ at, text }) => `${timeText(at)} ${text}`),
          seen: detections.map((detection) => {
            const { why, blamed, stragglers } = readEvidence(openEvidence(detection))
            const failed = stragglers.map((one) => ({ ...one, since: timeText(one.since) }))
            const seen = { node: detection.node, signal: detection.trigger, why, blamed }
            return { ...seen, ...(failed.length > 0 && { failedUnits: failed }) }
          }),
          ...definedFields({ recovered: recoveredText(value) }),
          ...(adoption !== undefined && adoption.units > 0 && { units: replicasOf(adoption) }),
          ...(obstacle !== '' && { staysBecause: plainWords(obstacle) }),
        }
      },
    }),
    defineTool<{ readonly change?: string; readonly receipt?: string }>({
      name: 'check_receipt',
      title: 'Check a receipt',
      description:
        'Verifies that a change took effect, what it wrote and who approved it. It trusts only the genesis file, not a node. Name a change, or pass the text of a receipt that somebody gave you.',
      takes: {
        change: changeArgument,
        receipt: { type: 'string', description: 'The whole text of a receipt file.' },
      },
      async run({ change, receipt }) {
        const trust = trustInFolder(await access.cluster())
        const bytes =
          receipt === undefined
            ? await client.receipt(await findChangeId(client, change ?? ''), { lineage: true })
            : new TextEncoder().encode(receipt)
        const name = receipt === undefined ? `The receipt of ${change ?? ''}` : 'This receipt'
        const checked = checkNamedFile({ name, bytes }, trust, 'certified')
        if (checked.failure !== null) throw checked.failure
        const { verdict, change: proven, keysFrom } = checked.report
        if (proven === null) return { verdict }
        const { title, author, approvers, index, at, written } = proven
        const rolledBack = proven.takenBack ?? proven.undoneBy
        return {
          verdict,
          keysFrom,
          title,
          author,
          approvers,
          atRevision: index,
          since: timeText(at),
          wrote: written.map(({ path, content }) => ({ path, value: plainContent(content) })),
          ...(rolledBack !== undefined && {
            [proven.takenBack?.isEnd ? 'ended' : 'takenBack']: timeText(rolledBack.at),
          }),
          ...(proven.standing && {
            standingApproval: { name: proven.standing.name, approvers: proven.standing.approvers },
          }),
          ...definedFields({ lasts: proven.temporary?.lasts }),
        }
      },
    }),
  ]
}
