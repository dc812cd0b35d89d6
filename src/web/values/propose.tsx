/** The view for a new proposal. It starts from a current or earlier value, from another change, or empty. */
import { CountersignError } from '../../base/errors.js'
import {
  earlierTierOf,
  readCurrent,
  requestOf,
  type ProposalRequest,
} from '../../client/in-browser.js'
import { changePath, openAnswer, type OpenedChange } from '../changes/open-answer.js'
import type { ChangeAnswer } from '../../server/admin/index.js'
import { fetchJson } from '../http.js'
import { useSigner } from '../keys/signer.js'
import { Answered } from '../parts/answered.js'
import { StateBadge } from '../parts/badge.js'
import { PageHeader } from '../parts/layout.js'
import { UserText } from '../parts/user-text.js'
import { linkTo, type Query } from '../routes.js'
import { useLive } from '../store.js'
import { editOf, newEdit, putOf, type Edit } from './edits.js'
import { nodeValues, useSettled, valueIn } from './node-values.js'
import { PathTrail } from './path-trail.js'
import { ProposalForm } from './proposal-form.js'

interface Start {
  readonly fixed: ProposalRequest
  readonly edits: readonly Edit[]
  readonly like?: OpenedChange['change']
}

const noTerms: ProposalRequest = { ops: [], asserts: [], dependsOn: [] }

export function Propose({ query }: { readonly query: Query }) {
  const clusterId = useLive(({ nodeState }) => nodeState?.status.cluster.id)
  return clusterId === undefined ? (
    <PageHeader title="Propose a change" />
  ) : (
    <Started {...{ query, clusterId }} />
  )
}

function Started({ query, clusterId }: { readonly query: Query; readonly clusterId: string }) {
  const { path, prefix = '/', like } = query
  const start = useSettled(async (): Promise<Start> => {
    if (like !== undefined) return startLike(like, clusterId)
    return {
      fixed: noTerms,
      edits: [path === undefined ? newEdit(prefix) : await editAt(path, query)],
    }
  }, useSigner()?.keyId ?? '')
  const earlier = start.kind === 'ready' ? start.value.like : undefined
  return (
    <>
      <PageHeader
        title={like === undefined ? 'Propose a change' : 'Propose again'}
        trail={like === undefined ? <PathTrail of={path ?? `${prefix}new`} /> : undefined}
      >
        {earlier && (
          <span>
            A copy of{' '}
            <a href={linkTo(['changes', earlier.changeId])}>
              <UserText of={earlier.title} />
            </a>{' '}
            <StateBadge state={earlier.state} />, based on the current values. It needs new
            approvals.
          </span>
        )}
      </PageHeader>
      <Answered answer={start}>
        {({ fixed, edits }) => <ProposalForm {...{ fixed, edits }} />}
      </Answered>
    </>
  )
}

async function editAt(path: string, { from, delete: isDeletion }: Query): Promise<Edit> {
  const entry = (await readCurrent(nodeValues, [path])).entries.get(path)
  const content = from === undefined ? entry?.content : await contentAt(path, Number(from))
  const edit =
    content === undefined ? { ...newEdit(path), isNew: false } : editOf(putOf(path, content))
  const seen = { ...edit, seenRevision: entry?.modRevision ?? 0 }
  if (from !== undefined) return seen
  // Drop the old ciphertext, since writing it again would change nothing.
  const { sealed, ...rest } = seen
  return {
    ...rest,
    form: isDeletion !== undefined ? 'delete' : sealed === undefined ? rest.form : 'secret',
  }
}

async function contentAt(path: string, revision: number) {
  const [write] = (await nodeValues.history(path, { limit: 1, before: revision + 1 })).value
  if (write?.modRevision === revision && write.content.kind !== 'deleted') return write.content
  throw new CountersignError('UNKNOWN_PATH', `Revision ${revision} wrote no value to this path.`)
}

async function startLike(changeId: string, clusterId: string): Promise<Start> {
  const answer = valueIn(
    await fetchJson<ChangeAnswer>(changePath(encodeURIComponent(changeId), undefined)),
  )
  const found = openAnswer(answer, { changeId, clusterId })
  const { opened, change } = valueIn(
    found.kind === 'opened'
      ? { kind: 'ready', value: found.value }
      : { kind: 'failed', failure: found.failure },
  )
  // The copy belongs to the person who signs it, not to the original agent or its sponsor.
  const { sponsor: _sponsor, provenance: _provenance, ...request } = requestOf(opened, false)
  // The values of a rollback follow from the change that it undoes.
  if (request.target !== undefined) return { fixed: request, edits: [], like: change }
  return {
    fixed: { ...request, ...earlierTierOf(change), ops: [] },
    edits: request.ops.map(editOf),
    like: change,
  }
}
