/** Reads the YAML file of `init --genesis-file`, which describes a new cluster's people, keys and policies. */
import { createPublicKey } from 'node:crypto'
import path from 'node:path'
import type { Genesis, KeyUse, LoginReaders, Person, PersonKey } from '../../core/approval/index.js'
import {
  decodePersonKey,
  decodePublicKey,
  copyKeyDescription,
  fromBase64,
  toBase64,
  type Json,
  type KeyDescription,
} from '../../core/signing/index.js'
import { readPublicKeyLine } from '../../core/signing/ssh/index.js'
import {
  DocumentFields,
  readDocument,
  readTextFile,
  policyAsSigned,
} from '../../domain/formats/index.js'
import { badInput } from '../../base/failures.js'
import { withAccounts } from './accounts.js'
import { decodeKeyRequest, descriptionIn, type KeyRequest } from './key-request.js'
import type { GenesisPlan } from './genesis.js'

export async function readGenesisPlan(file: string): Promise<GenesisPlan> {
  return genesisPlanIn(await readDocument(file), path.dirname(file))
}

/** Files that the document names are resolved relative to `folder`. */
export async function genesisPlanIn(document: Json, folder: string): Promise<GenesisPlan> {
  const fields = new DocumentFields(document, '')
  let people = fields.list('people').map(person)
  const keys: PersonKey[] = []
  for (const [index, item] of fields.list('keys').entries()) {
    const { accounts, ...found } = await key(item, `keys[${index}]`, folder, people)
    keys.push(found)
    people = people.map((one) =>
      one.id === found.person ? withAccounts(one, [...(one.accounts ?? []), ...accounts]) : one,
    )
  }
  const minimum = new DocumentFields(fields.any('floor'), 'floor')
  const limits = fields.mappingOrNone('limits')
  const defaults = fields.mappingOrNone('defaults')
  const founding: GenesisPlan = {
    name: fields.text('name'),
    people,
    keys,
    groups: fields.list('groups').map(group),
    policies: (await documents(fields, 'policies', folder)) as unknown as GenesisPlan['policies'],
    ...(fields.has('schemas') && {
      schemas: (await documents(fields, 'schemas', folder)) as unknown as Genesis['schemas'],
    }),
    floor: {
      config: minimum.whole('config'),
      sys: minimum.whole('sys'),
      lowRisk: minimum.texts('lowRisk').sort(),
    },
    ...(minimum.has('lowRiskPipelines') && {
      lowRiskPipelines: oneOf(minimum, 'lowRiskPipelines', ['allow', 'deny'] as const),
    }),
    ...(fields.has('readers') && {
      readers: oneOf(fields, 'readers', ['members', 'anybody'] as const),
    }),
    ...(fields.has('login') && { login: fields.any('login') as unknown as LoginReaders }),
    ...fields.givenTexts(['coolOff', 'riskTimeout', 'agreementWindow', 'lifeMax']),
    ...(defaults !== undefined && {
      defaults: { open: defaults.text('open'), use: defaults.text('use') },
    }),
    ...(limits !== undefined && {
      limits: {
        openChanges: limits.whole('openChanges'),
        openChangesPerPerson: limits.whole('openChangesPerPerson'),
        revisionsPerChange: limits.whole('revisionsPerChange'),
      },
    }),
  }
  for (const each of [minimum, limits, defaults, fields]) each?.end()
  return founding
}

function person(item: Json, index: number): Person {
  const fields = new DocumentFields(item, `people[${index}]`)
  const kind = oneOf(fields, 'kind', ['human', 'agent', 'service'])
  const quota = fields.mappingOrNone('quota')
  const scope = fields.texts('scope').sort()
  const found: Person = {
    id: fields.text('id'),
    kind,
    displayName: fields.textOrNone('displayName') ?? fields.text('id'),
    status: 'active',
    ...fields.givenTexts(['sponsor', 'node']),
    ...(scope.length !== 0 && { scope }),
    ...(quota !== undefined && {
      quota: { open: quota.whole('open'), perDay: quota.whole('perDay') },
    }),
  }
  const accounts = fields.texts('accounts')
  quota?.end()
  fields.end()
  return withAccounts(found, accounts)
}

/** Reads a key, with the accounts that its key request names. */
async function key(
  item: Json,
  where: string,
  folder: string,
  people: readonly Person[],
): Promise<PersonKey & { readonly accounts: readonly string[] }> {
  const fields = new DocumentFields(item, where)
  const owner = fields.text('person')
  const file = fields.textOrNone('publicKeyFile')
  const written = file === undefined ? descriptionIn(fields, fields.text('publicKey')) : undefined
  const listed = fields.texts('uses')
  fields.end()
  const handed =
    file === undefined ? undefined : await readPublicKeyFile(path.resolve(folder, file))
  const maker = handed?.request?.person ?? owner
  if (maker !== owner)
    throw badInput(`${where}: ${file ?? ''} is a key of ${maker}, not of ${owner}.`)
  const described = handed ?? written ?? { publicKey: '' }
  const decoded = decodePersonKey(described)
  if (decoded.kind === 'refused') {
    refuseSshKey(described.publicKey, `${where}.publicKey`)
    throw badInput(`${where}: ${decoded.refusal.message}`)
  }
  const human = people.find(({ id }) => id === owner)?.kind === 'human'
  const usual: readonly string[] = human ? ['approve', 'propose'] : ['propose']
  const uses = listed.length > 0 ? listed : (handed?.request?.uses ?? usual)
  return {
    keyId: decoded.keyId,
    person: owner,
    algorithm: 'ed25519',
    ...copyKeyDescription(described),
    // decodeGenesis refuses an unknown use.
    uses: [...uses].sort() as KeyUse[],
    status: 'active',
    accounts: handed?.request?.accounts ?? [],
  }
}

function group(item: Json, index: number): GenesisPlan['groups'][number] {
  const fields = new DocumentFields(item, `groups[${index}]`)
  const found = {
    name: fields.text('name'),
    purpose: fields.textOrNone('purpose') ?? fields.text('name'),
    members: fields.texts('members').sort(),
  }
  fields.end()
  return found
}

/** Reads a mapping of names to documents or their file names. decodeGenesis validates each document later. */
async function documents(
  founding: DocumentFields,
  what: string,
  folder: string,
): Promise<readonly { readonly name: string; readonly document: Json | undefined }[]> {
  const fields = new DocumentFields(founding.any(what), what)
  const found: { name: string; document: Json | undefined }[] = []
  for (const name of fields.names()) {
    const given = fields.any(name)
    const document =
      typeof given === 'string' ? await readDocument(path.resolve(folder, given)) : given
    found.push({
      name,
      document: what === 'policies' ? policyAsSigned(document ?? null) : document,
    })
  }
  return found
}

function oneOf<Word extends string>(
  fields: DocumentFields,
  name: string,
  words: readonly Word[],
): Word {
  const value = fields.text(name)
  const word = words.find((each) => each === value)
  if (word === undefined)
    throw badInput(`${fields.place(name)} must be one of ${words.join(', ')}.`)
  return word
}

/** A public key as its owner supplies it: a request from `key new`, a PEM file, or bare base64. */
interface SuppliedKey extends KeyDescription {
  readonly keyId: string
  /** Only a request names the key's owner and proves possession of the private key. */
  readonly request?: Pick<KeyRequest, 'person' | 'uses' | 'accounts'>
}

/** Throws INPUT_INVALID. */
export async function readPublicKeyFile(file: string): Promise<SuppliedKey> {
  const text = await readTextFile(file)
  if (text.includes('PRIVATE KEY')) {
    const request = file.replace(/(\.key)?\.pem$/, '.key-request.json')
    throw badInput(
      `${file} is a private key.`,
      `Only its owner should have it. Use the key request that \`countersign key new\` wrote next to it: ${request}.`,
    )
  }
  if (text.trim() === '') throw badInput(`${file} is empty.`, 'Ask its owner to send it again.')
  // A request that was copied from a chat may have a code fence or a comment. The document's reader names that.
  if (text.trimStart().startsWith('{') || text.includes('"keyId"')) {
    const { person, keyId, uses, accounts, ...key } = decodeKeyRequest(
      await readDocument(file),
      file,
    )
    return {
      ...copyKeyDescription(key),
      keyId,
      request: { person, uses, ...(accounts && { accounts }) },
    }
  }
  const publicKey = text.includes('BEGIN PUBLIC KEY') ? fromPem(text, file) : text.trim()
  const decoded = decodePublicKey(publicKey)
  if (decoded.kind !== 'refused') return { publicKey, keyId: decoded.keyId }
  refuseSshKey(publicKey, file)
  if (fromBase64(publicKey) === null) {
    throw badInput(
      `${file} is not a public key. Expected a key request from \`countersign key new\`, PEM or base64.`,
    )
  }
  throw badInput(`${file}: ${decoded.refusal.message}.`)
}

/** An ssh key may be on a smart card that cannot sign our messages. Making a request tests that. */
function refuseSshKey(text: string, where: string): void {
  if (readPublicKeyLine(text) === null) return
  throw badInput(
    `${where} is an ssh public key, which cannot be registered alone: its owner must sign a request with it.`,
    'Ask them to run `countersign key new NAME --from-ssh` and send you the request.',
  )
}

function fromPem(text: string, file: string): string {
  try {
    return toBase64(createPublicKey(text).export({ type: 'spki', format: 'der' }))
  } catch {
    throw badInput(`${file} is not a public key in PEM.`)
  }
}
