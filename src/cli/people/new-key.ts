import path from 'node:path'
import type { Person, PersonKey, PersonKind } from '../../core/approval/index.js'
import { exists } from '../../base/durable-files.js'
import { newKeyTitle, trialKeyOps } from '../../client/api/invitations/index.js'
import { shortCode, type Json } from '../../core/signing/index.js'
import { readPublicKeyLine } from '../../core/signing/ssh/index.js'
import {
  putKey,
  putPerson,
  revokeKey,
  type Governance,
} from '../../client/changes/governed-documents.js'
import { readDocument, readTextFile } from '../../domain/formats/index.js'
import { badInput, usage } from '../../base/failures.js'
import { readSigner } from '../local-files.js'
import type { Session } from '../session.js'
import {
  decodeKeyRequest,
  keyDocument,
  makeKeyRequest,
  refuseOtherCluster,
  withAccounts,
  type KeyRequest,
} from '../../tasks/provisioning/index.js'
import type { TextOptions } from '../shared-options.js'
import { keysByPurpose } from '../../tasks/people/index.js'
import { findPerson, personName, refuseKnownKey, shortKeyId } from './find-person.js'
import { findInvited, type InvitedRequest, type RequestChoice } from './invited.js'
import { findLoggedIn } from './logged-in.js'
import { proposeIdentity } from './propose-identity.js'

export interface KeySource extends RequestChoice {
  readonly keyFile?: string
}

/** `invited` is set if `join` handed the request in, and `idToken` if it comes from a login. */
export type FoundRequest = KeyRequest & {
  readonly invited?: InvitedRequest
  readonly idToken?: string
}

export const keyFileOption = [
  '--key-file <file>',
  'key request from `key new` (default: the one in <dir>/people, or that of `join`)',
] as const

/** Proposes an additional key for a person. The keys that `instead` returns are revoked in the same change. */
export async function proposeNewKey(
  session: Session,
  text: string,
  options: KeySource & TextOptions,
  instead: (
    found: Governance,
    person: Person,
    request: FoundRequest,
  ) => readonly PersonKey[] = () => [],
): Promise<void> {
  await proposeIdentity(session, options, async (found) => {
    const person = findPerson(found, text)
    const { id } = person
    if (person.status === 'removed') {
      throw badInput(
        `${personName(person)} was removed.`,
        'Add them again with a new id: `countersign invite`.',
      )
    }
    const request = await readKeyRequest(session, { adds: 'key', id }, person.kind, options)
    refuseKnownKey(found, request)
    const old = instead(found, person, request)
    const key = keyDocument(request)
    const staying = keysByPurpose(found, person).trial.filter((one) => !old.includes(one))
    const had = person.accounts ?? []
    const added = (request.accounts ?? []).filter((account) => !had.includes(account))
    const edited = added.length === 0 ? [] : [putPerson(withAccounts(person, [...had, ...added]))]
    const gone = old.length === 0 ? '' : ` instead of ${old.map(shortKeyId).join(', ')}`
    return {
      ops: [
        putKey(key),
        ...(request.invited ? trialKeyOps(request.invited) : []),
        ...old.map(revokeKey),
        ...edited,
      ],
      title: newKeyTitle(request.invited?.terms ?? { id }) + gone,
      remarks: [
        compareCodeText(request),
        ...staying.map(
          (one) =>
            `The trial key ${shortKeyId(one)} stays valid. If it is lost or stolen: countersign key revoke ${shortKeyId(one)}`,
        ),
      ],
      next: [acknowledgeText(request)],
      json: { person: id, keyId: key.keyId, revokedKeys: old.map(({ keyId }) => keyId) },
    }
  })
}

/** A passkey can sign only in the browser, so it is acknowledged there. */
export function acknowledgeText({ person, authenticator, invited, idToken }: FoundRequest): string {
  if (idToken !== undefined) return `When the change is active, ${person} finishes on the web page.`
  if (invited !== undefined && authenticator?.origins === undefined) {
    return `When the change is active, \`join\` finishes by itself. If ${person} has stopped it, they run it again.`
  }
  return authenticator?.origins === undefined
    ? `When the change is active, ${person} runs this with the new key: countersign key ack --as ${person}`
    : `When the change is active, ${person} acknowledges the passkey on the web page, under "Your key".`
}

/** Comparing the short code detects a request that was swapped in transit. */
export function compareCodeText({ person, keyId, authenticator, invited }: FoundRequest): string {
  const command = invited === undefined ? '`key new`' : '`join`'
  const where = authenticator?.origins === undefined ? command : 'the web page'
  const by = invited === undefined ? '' : `${invited.inviter} invited ${person}. `
  const who = invited?.terms.program === undefined ? person : `the operator of ${person}`
  return `${by}Ask ${who} whether ${where} showed the fingerprint ${shortCode(keyId)} for the key.`
}

/**
 * Reads the named file, else the one that `key new` writes, else the request that `join` has handed in. Without `wanted`,
 * the kind is that of the invitation, or else human.
 */
export async function readKeyRequest(
  session: Session,
  subject: { readonly adds: 'person' | 'key'; readonly id: string },
  wanted: PersonKind | undefined,
  source: KeySource,
): Promise<FoundRequest> {
  const { id } = subject
  const kind = wanted ?? 'human'
  const { keyFile, code, invitationId } = source
  if (keyFile !== undefined) {
    if (code !== undefined)
      throw usage('--fingerprint and --key-file each name a request.', 'Use one.')
    refuseBarePublicKey(id, keyFile)
    return requestIn(session, session.resolve(keyFile), id, kind)
  }
  const usual = path.join(session.directory, 'people', `${id}.key-request.json`)
  if ((code ?? invitationId) === undefined && (await exists(usual))) {
    return requestIn(session, usual, id, kind)
  }
  // An invitation comes first, so that nobody who can log in takes the place of an invited colleague.
  const mayLogIn = subject.adds === 'person' && kind === 'human' && invitationId === undefined
  const isInvited =
    mayLogIn && code === undefined && (await findInvited(session, subject, source)) !== undefined
  const loggedIn = mayLogIn && !isInvited ? await findLoggedIn(session, id, code) : undefined
  if (loggedIn !== undefined) {
    const { accounts, signed } = loggedIn
    const { key, idToken } = signed
    return { ...decodeKeyRequest(key as Json, `The request of ${id}`), accounts, idToken }
  }
  const invited = await findInvited(session, subject, source)
  if (invited !== undefined) {
    const invitedAs = invited.terms.program?.kind ?? 'human'
    if (invitedAs !== (wanted ?? invitedAs)) {
      throw usage(
        `${id} was invited with the kind ${invitedAs}, not ${kind}.`,
        'Leave out --kind, or make a new invitation.',
      )
    }
    return { ...decodeKeyRequest(invited.key as Json, `The request of ${id}`), invited }
  }
  const byFile = `them to run \`countersign key new --as ${id}\` and send you the request. Then add --key-file <file>.`
  throw usage(
    `The key request of ${id} is missing.`,
    `Invite them: \`countersign invite ${id}${kind === 'human' || subject.adds === 'key' ? '' : ` --kind ${kind}`}\`. Or ask ${byFile}`,
  )
}

/** A private key file is accepted too. */
async function requestIn(
  session: Session,
  file: string,
  id: string,
  kind: PersonKind,
): Promise<KeyRequest> {
  const text = await readTextFile(file)
  if (!text.trimStart().startsWith('{')) refuseBarePublicKey(id, text)
  const { clusterId } = await session.cluster()
  if (text.includes('PRIVATE KEY')) {
    const signer = await readSigner(session.environment, { person: id, file })
    const holder = { clusterId, person: id, nowMs: session.environment.wallMs() }
    return makeKeyRequest(holder, signer, usualUses[kind])
  }
  const request = decodeKeyRequest(await readDocument(file), file)
  if (request.person !== id) {
    throw badInput(`${file} is the key request of ${request.person}, not of ${id}.`)
  }
  refuseOtherCluster(request, clusterId, file)
  if (request.uses.includes('check')) {
    if (kind === 'service') return request
    throw usage(
      `${file} is for a key that signs checks, which only a service can hold.`,
      'Use `person add` with --kind service.',
    )
  }
  if (kind === 'human') return request
  // A service with `--uses propose` is a federation service.
  if (kind === 'service' && ['propose', 'report'].includes(request.uses.join())) return request
  // Narrow the uses to those that fit the kind, because `key new` requests the uses of a human by default.
  const fitting = request.uses.filter((use) => usualUses[kind].includes(use))
  return { ...request, uses: fitting.length === 0 ? usualUses[kind] : fitting }
}

function refuseBarePublicKey(id: string, text: string): void {
  if (readPublicKeyLine(text) === null) return
  throw badInput(
    `A public key alone cannot be registered: ${id} must sign a request with it.`,
    `Ask them to run \`countersign key new ${id} --from-ssh\` and send you the request.`,
  )
}

const usualUses: Readonly<Record<PersonKind, KeyRequest['uses']>> = {
  human: ['approve', 'propose'],
  agent: ['propose'],
  service: ['analyse', 'detect'],
}
