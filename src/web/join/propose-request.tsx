/** Proposes the person, the key or the recipient of a request to join. The request is verified here, and not taken from the node's row. */
import type { PersonKey, Service } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { readCurrent } from '../../client/api/in-browser.js'
import {
  isLoginRequest,
  isSignedBy,
  openLoginRequest,
  openRequest,
  proposalOfRequest,
  servicePath,
} from '../../client/api/invitations/index.js'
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
  const { id, code, clusterId } = wanted
  const start = useSettled(() => readRequest(wanted), clusterId)
  return (
    <Answered answer={start}>
      {(found) =>
        'email' in found ? <ProposeLogin {...found} /> : <Invited {...found} {...{ id, code }} />
      }
    </Answered>
  )
}

type InvitedProps = Pick<Wanted, 'id' | 'code'> & Awaited<ReturnType<typeof readInvited>>

function Invited({ id, code, title, edits, inviter, isContested }: InvitedProps) {
  return (
    <ProposalForm fixed={{ ops: [], asserts: [], dependsOn: [], title }} edits={edits} isFixed>
      <p>
        {inviter} invited <strong>{id}</strong>. Ask {id} for the fingerprint, in person or in a
        call. Go on only if it is:
      </p>
      <p>
        <code class="key-code">{code}</code>
      </p>
      {isContested && (
        <Notice tone="warn">
          There is another request for {id}. Somebody else may have the invitation.
        </Notice>
      )}
    </ProposalForm>
  )
}

async function readRequest(wanted: Wanted) {
  const { id, code, clusterId } = wanted
  const { requests } = valueIn(await fetchJson<RequestsAnswer>(routeWith('/join-requests', { id })))
  for (const { signed, inviter: issuer, email = '', isContested } of requests) {
    const request = isLoginRequest(signed) ? openLoginRequest(signed, clusterId) : undefined
    if (request?.shortCode === code && request.person === id)
      return { request, issuer, email, isContested }
  }
  return readInvited(wanted, requests)
}

async function readInvited({ id, code, clusterId }: Wanted, requests: RequestsAnswer['requests']) {
  const found = requests
    .filter(({ signed }) => !isLoginRequest(signed))
    .map(({ signed }) => openRequest(signed))
    .filter(({ terms }) => terms.id === id && terms.adds !== 'node')
  const request = found.find(({ shortCode }) => shortCode === code)
  if (request === undefined) {
    throw refused('This request no longer waits. It may be proposed already, or has expired.')
  }
  const { terms } = request
  const [keyPath, personPath] = [`/sys/keys/${terms.keyId}`, `/sys/people/${id}`]
  const groupPaths = terms.groups.map((name) => `/sys/groups/${name}`)
  const { entries } = await readCurrent(nodeClient, [
    keyPath,
    personPath,
    servicePath(id),
    ...groupPaths,
  ])
  const documentAt = (path: string): unknown => {
    const content = entries.get(path)?.content
    if (content?.kind === 'value') return content.value
    if (path === servicePath(id)) return undefined
    throw refused(`The invitation names ${path}, which does not exist.`)
  }
  const key = documentAt(keyPath) as PersonKey
  if (terms.clusterId !== clusterId || key.status !== 'active' || !isSignedBy(terms, key)) {
    throw new CountersignError('BAD_SIGNATURE', 'No member of this cluster signed the invitation.')
  }
  if (terms.adds === 'person' && entries.get(personPath) !== undefined) {
    throw refused(`The person ${id} already exists.`)
  }
  if (
    terms.adds === 'recipient' &&
    (documentAt(servicePath(id)) as Service | undefined)?.recipient !== terms.replaces
  ) {
    throw refused(`${id} has got another key since it was invited.`)
  }
  const { ops, title } = proposalOfRequest(request, documentAt)
  // With the revisions that were read here, the preview warns if a group has changed in the meantime.
  const edits = ops.map((op) => ({
    ...editOf(op),
    seenRevision: entries.get(op.path)?.modRevision ?? 0,
  }))
  return { title, edits, inviter: key.person, isContested: found.length > 1 }
}

const refused = (message: string): CountersignError =>
  new CountersignError('INPUT_INVALID', message)
