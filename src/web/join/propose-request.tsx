/** Proposes the person, the key or the recipient of a request to join. The request is verified here, and not taken from the node's row. */
import type { PersonKey, Service } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { readCurrent } from '../../client/api/in-browser.js'
import {
  gatherEnvironments,
  isLoginRequest,
  isSignedBy,
  openLoginRequest,
  openRequest,
  proposalOfRequests,
  servicePath,
  type OpenedRequest,
} from '../../client/api/invitations/index.js'
import { readKey } from '../../tasks/people/index.js'
import { fetchJson } from '../http.js'
import { useSigner } from '../keys/signer.js'
import { ProposeLogin } from '../login/propose-login.js'
import { Answered } from '../parts/answered.js'
import { Notice, PageHeader } from '../parts/layout.js'
import { routeWith, type Query } from '../routes.js'
import { useLive } from '../store.js'
import { editOf } from '../values/edits.js'
import { nodeClient } from '../node-client.js'
import { useSettled, valueIn } from '../settled.js'
import { ProposalForm } from '../values/proposal-form.js'
import type { RequestsAnswer } from './requests.js'

export function ProposeRequest({ query: { id = '', code = '' } }: { readonly query: Query }) {
  const claimed = useLive(({ nodeState }) => nodeState?.status.cluster.id)
  const clusterId = useSigner()?.clusterId ?? claimed
  return (
    <>
      <PageHeader title="A request to join" />
      {clusterId !== undefined && <Form {...{ id, code, clusterId }} />}
    </>
  )
}

interface Wanted {
  readonly id: string
  /** The short code, which tells rival requests apart. */
  readonly code: string
  readonly clusterId: string
}

function Form(wanted: Wanted) {
  const { id, clusterId } = wanted
  const start = useSettled(() => readRequest(wanted), clusterId)
  return (
    <Answered answer={start}>
      {(found) => ('login' in found ? <ProposeLogin {...found} /> : <Invited {...found} id={id} />)}
    </Answered>
  )
}

type InvitedProps = Pick<Wanted, 'id'> & Awaited<ReturnType<typeof readInvited>>

function Invited({ id, codes, title, edits, inviter, contested }: InvitedProps) {
  return (
    <ProposalForm fixed={{ ops: [], asserts: [], dependsOn: [], title }} edits={edits} isFixed>
      {codes.length === 1 ? (
        <p>
          {inviter} invited <strong>{id}</strong>. Ask {id} for the fingerprint, in person or in a
          call. Go on only if it is:
        </p>
      ) : (
        <p>
          {inviter} invited one service in {codes.length} environments. Ask its operator for the
          fingerprints, in person or in a call. Go on only if they are:
        </p>
      )}
      {codes.map((one) => (
        <p key={one.id}>
          <code class="key-code">{one.code}</code>
          {codes.length > 1 && (
            <>
              {' '}
              for <strong>{one.id}</strong>
            </>
          )}
        </p>
      ))}
      {contested.length > 0 && (
        <Notice tone="warn">
          There is another request for {contested.join(' and ')}. Somebody else may have the
          invitation.
        </Notice>
      )}
    </ProposalForm>
  )
}

async function readRequest(wanted: Wanted) {
  const { id, code, clusterId } = wanted
  const requests = await readRows(id)
  for (const { signed, inviter: issuer, login, isContested } of requests) {
    const request = isLoginRequest(signed) ? openLoginRequest(signed, clusterId) : undefined
    if (request?.shortCode === code && request.person === id && login !== undefined)
      return { request, issuer, login, isContested }
  }
  return readInvited(wanted, requests)
}

const invitedIn = (rows: RequestsAnswer['requests'], id: string): readonly OpenedRequest[] =>
  rows
    .filter(({ signed }) => !isLoginRequest(signed))
    .map(({ signed }) => openRequest(signed))
    .filter(({ terms }) => terms.id === id && terms.adds !== 'node')

async function readRows(id: string): Promise<RequestsAnswer['requests']> {
  return valueIn(await fetchJson<RequestsAnswer>(routeWith('/join-requests', { id }))).requests
}

async function readInvited({ id, code, clusterId }: Wanted, rows: RequestsAnswer['requests']) {
  const found = invitedIn(rows, id)
  const request = found.find(({ shortCode }) => shortCode === code)
  if (request === undefined) {
    throw refused('This request no longer waits. It may be proposed already, or has expired.')
  }
  const contested = found.length > 1 ? [id] : []
  const requests = await gatherEnvironments(request, {
    isRegistered: async (keyId) => (await readKey(nodeClient, keyId)) !== undefined,
    async requestsFor(other) {
      const all = invitedIn(await readRows(other), other)
      if (all.length > 1) contested.push(other)
      return all
    },
  })
  const { terms } = request
  const keyPath = `/sys/keys/${terms.keyId}`
  const ids = requests.map((one) => one.terms.id)
  const { entries } = await readCurrent(nodeClient, [
    keyPath,
    ...ids.flatMap((one) => [`/sys/people/${one}`, servicePath(one)]),
    ...terms.groups.map((name) => `/sys/groups/${name}`),
  ])
  const documentAt = (path: string): unknown => {
    const content = entries.get(path)?.content
    if (content?.kind === 'value') return content.value
    if (ids.some((one) => path === servicePath(one))) return undefined
    throw refused(`The invitation names ${path}, which does not exist.`)
  }
  const key = documentAt(keyPath) as PersonKey
  const areSigned = requests.every(
    (one) => one.terms.clusterId === clusterId && isSignedBy(one.terms, key),
  )
  if (key.status !== 'active' || !areSigned) {
    throw new CountersignError('BAD_SIGNATURE', 'No member of this cluster signed the invitation.')
  }
  const taken = ids.find((one) => entries.get(`/sys/people/${one}`) !== undefined)
  if (terms.adds === 'person' && taken !== undefined) {
    throw refused(`The person ${taken} already exists.`)
  }
  if (
    terms.adds === 'recipient' &&
    (documentAt(servicePath(id)) as Service | undefined)?.recipient !== terms.replaces
  ) {
    throw refused(`${id} has got another key since it was invited.`)
  }
  const { ops, title } = proposalOfRequests(requests, documentAt)
  // With the revisions that were read here, the preview warns if a group has changed in the meantime.
  const edits = ops.map((op) => ({
    ...editOf(op),
    seenRevision: entries.get(op.path)?.modRevision ?? 0,
  }))
  const codes = requests.map((one) => ({ id: one.terms.id, code: one.shortCode }))
  return { title, edits, codes, inviter: key.person, contested }
}

const refused = (message: string): CountersignError =>
  new CountersignError('INPUT_INVALID', message)
