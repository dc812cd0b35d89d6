/** The types of what the client's functions take, as deep as the client reads it. The nodes check what it means. */
import { membersOf } from '../../../base/unknown-json.js'
import {
  arrayOf,
  bytes,
  callable,
  formOf,
  ifDefined,
  number,
  object,
  oneOf,
  string,
  type ArgumentForm,
} from './check-argument.js'

const strings = arrayOf(string)
const anyObject = object({})
const json = formOf('a JSON value', (value) => value !== undefined)
const isText = (value: unknown): boolean => typeof value === 'string' || ArrayBuffer.isView(value)
const fileContent = formOf('a string or a Uint8Array', isText)

const anyOp = object({ action: oneOf('put', 'delete'), path: string })
const sealed = object({ ciphertext: string, keyReference: string })

const op: ArgumentForm = (value, at) => {
  const fields = membersOf(anyOp(value, at))
  if (fields['action'] === 'delete') return value
  if ('sealed' in fields) sealed(fields['sealed'], `${at}.sealed`)
  else if ('part' in fields) bytes(fields['part'], `${at}.part`)
  else json(fields['value'], `${at}.value`)
  return value
}

const signatory = { clusterId: string, person: string, keyId: string }
const revisions = arrayOf(object({ path: string, modRevision: number }))
const revising = { changeId: string, revision: number, previousDigest: string }

/** The optional fields that `composePropose` and `composeProposal` share. */
const terms = {
  dependsOn: strings,
  notBefore: number,
  stages: arrayOf(anyObject),
  activate: string,
  open: string,
  use: string,
  rollback: object({}, { ops: arrayOf(anyOp) }),
  target: anyObject,
  ticket: string,
  standing: string,
  lasts: string,
  sponsor: string,
  requestedBy: strings,
  provenance: anyObject,
}

export const propose = object(
  { ...signatory, title: string, ops: arrayOf(op), base: revisions },
  {
    ...terms,
    ...revising,
    notAfter: number,
    kind: string,
    asserts: revisions,
    deploy: anyObject,
    rationale: string,
    origin: object({ proof: json }),
  },
)

export const request = object(
  { ops: arrayOf(op) },
  {
    ...terms,
    title: string,
    reason: string,
    idToken: string,
    notSecret: arrayOf(object({ path: string })),
    asserts: arrayOf(object({ path: string }, { modRevision: number })),
    deployment: object({ body: anyObject }),
  },
)
export const author = object(signatory, { ...revising, rate: callable, isAccepted: callable })
export const proposalSource = object({ get: callable, notAfter: callable })

const change = formOf('the `value` that `getChange` returns', (value) =>
  Array.isArray(membersOf(value)['revisions']),
)
const about = { ...signatory, change, contentDigest: ifDefined(string) }
const remarks = { notAfter: number, comment: string, seq: number }

export const decision = object(
  { ...about, decision: oneOf('approve', 'reject', 'revoke', 'ratify') },
  remarks,
)
export const action = object(
  { ...about, action: oneOf('withdraw', 'activate', 'rollback') },
  remarks,
)
export const stage = object({ ...about, action: oneOf('pause', 'resume', 'waive') }, remarks)
export const comment = object({ ...about, comment: string }, { notAfter: number, path: string })
export const check = object(
  { ...about, name: string, outcome: string, basedOn: number },
  {
    notAfter: number,
    program: string,
    awaits: strings,
    reads: strings,
    text: string,
    link: string,
  },
)
export const ack = object(signatory, { notAfter: number })
export const samples = object({ ...signatory, samples: arrayOf(anyObject) })
export const report = object({
  ...signatory,
  source: string,
  at: number,
  everyMs: number,
  units: arrayOf(anyObject),
})

export const signer = object({ keyId: string, sign: callable })
export const composed = object({ type: string, body: object({ keyId: string }), bytes })
export const signed = formOf('the result of `sign`', (value) =>
  ArrayBuffer.isView(membersOf(membersOf(value)['envelope'])['body']),
)

export const readAs = object(
  { clusterId: string, person: string, signer },
  { firstToken: string, audience: string, notCounted: callable, clockWrong: callable },
)

const trust = object(
  { genesis: ifDefined(fileContent), policy: ifDefined(fileContent) },
  { restores: strings },
)

export const connect = object(
  { addresses: strings, trust: ifDefined(trust) },
  {
    via: string,
    leader: string,
    addressesNow: callable,
    ca: formOf(
      'PEM text, or a function that returns it',
      (value) => isText(value) || typeof value === 'function',
    ),
    nodeCertified: callable,
    deadlineMs: number,
    backoffMs: object({ min: number, max: number }),
    watchSilenceMs: number,
    reader: object({}, { unit: string, labels: arrayOf(object({ name: string, value: string })) }),
    readAs,
    readAsIfPrivate: callable,
    tracing: object({ began: callable }),
    clusterAhead: callable,
  },
)
