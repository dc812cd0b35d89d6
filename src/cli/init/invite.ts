/** `init --invite`: people and nodes join over the network, so that no file is carried by hand. */
import path from 'node:path'
import { limits } from '../../core/approval/index.js'
import { refuseExisting } from '../../base/durable-files.js'
import { cancelled, usage } from '../../base/failures.js'
import { parseTime, timeText } from '../../base/time-text.js'
import { readClusterDirectory, type ClusterDirectory } from '../../client/api/index.js'
import {
  encodeInvitation,
  isRelayUrl,
  type FoundingInvitation,
} from '../../client/api/invitations/index.js'
import {
  foundingLimits,
  makeKeyRequest,
  newListenerIdentity,
  noCluster,
  readAccounts,
  type PlannedNode,
} from '../../tasks/provisioning/index.js'
import { shortCode } from '../../core/signing/index.js'
import { findOrMakeKey, keyAdvice, moveKey } from '../join/find-or-make-key.js'
import { hasCluster, rememberAndWarn } from '../known-clusters.js'
import { ownerOf } from '../people/key-request-file.js'
import { mayAsk, type Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { ask, askRules } from './ask-founders.js'
import { readChoices, type Choices } from './choose.js'
import { addressOf } from './invite-address.js'
import { awaitExpected, confirmArrivals } from './invite-confirm.js'
import { Desk } from './invite-desk.js'
import { parseExpectation, Roster, type Expected } from './invite-roster.js'
import { InviteState, type InviteProgress } from './invite-state.js'
import { readLogin } from './read-login.js'
import {
  defaults,
  founderOf,
  refuseDuplicates,
  refuseUnfitRules,
  type InitSettings,
  type MemberSettings,
  type RuleSettings,
} from './settings.js'

export interface InviteOptions extends Choices {
  readonly invite?: string | true
  readonly expectPeople?: string
  readonly expectNodes?: string
  readonly listen?: string
  readonly fromSsh?: string | true
  readonly encrypt?: true
  readonly account?: readonly string[]
  readonly login?: string
}

interface Invited {
  readonly options: InviteOptions
  /** The nodes that options name. They do not join. */
  readonly places: readonly PlannedNode[]
  /** Creates the cluster folder, and returns what to tell the founder at the end. */
  readonly create: (settings: InitSettings) => Promise<readonly string[]>
}

const usualMs = 3_600_000

export async function foundByInvitation(session: Session, invited: Invited): Promise<void> {
  const { directory, environment } = session
  const { options, places } = invited
  const at = addressOf(options.invite, options.listen)
  const forMs = lifetimeOf(session)
  const state = new InviteState(directory)
  const before = await state.read()
  const cluster =
    before && hasCluster(directory) ? await readClusterDirectory(directory) : undefined
  if (before && cluster?.genesis.keys.some(({ keyId }) => keyId === before.keyId) === true) {
    const desk = new Desk(session, state, before, new Roster({ founders: [], places: [] }, {}, []))
    try {
      const { address } = await desk.open(at, forMs, cluster)
      session.output.result({ event: 'resumed', address }, () => [
        `The cluster exists. Listening on ${address} for those who have not got its files.`,
      ])
      await handOut(session, { state, desk, cluster, founder: before.founder, forMs })
    } finally {
      await desk.close()
    }
    return
  }
  await refuseExisting([directory])

  const expected = expectedIn(session, options)
  const { founders: others = [], ...given } = await readChoices(session, options)
  const accounts = readAccounts(options.account)
  const login = await readLogin(session, options)
  const founder = await founderId(session, before)
  const rules = await rulesOf(session, { ...given, ...(login && { login, private: true }) }, before)
  refuseUnreachable(expected, [founder, ...others.map(({ id }) => id)], rules)
  const warning = mayAsk(session) ? undefined : uncheckedText(expected)
  if (warning !== undefined) session.output.warn(warning)
  const file = state.keyFileOf(founder)
  const key = await findOrMakeKey(session, { ...options, person: founder, file })
  // Signing once shows that the key works, before the cluster depends on it.
  const holder = { clusterId: noCluster, person: founder, nowMs: environment.wallMs() }
  const request = await makeKeyRequest(holder, key.signer, ['approve', 'propose'])
  const own = founderOf({ ...request, ...(accounts.length > 0 && { accounts }) })
  const members: MemberSettings = { founders: [own, ...others], places }
  refuseDuplicates(members.founders)

  const invitation = await invitationOf(session, before, forMs)
  const progress: InviteProgress = {
    ...invitation,
    founder,
    keyId: key.signer.keyId,
    rules,
    port: at.port === 0 ? (before?.port ?? 0) : at.port,
  }
  const desk = new Desk(session, state, progress, new Roster(members, expected, progress.removed))
  try {
    const opened = await desk.open(at, progress.endsAt - environment.wallMs())
    announce(session, opened, progress, { warning, hasLogin: login !== undefined })
    const settings = await (mayAsk(session) ? confirmArrivals : awaitExpected)(session, desk, rules)
    if (settings === null) {
      await desk.close('The founder has ended the invitation.')
      await state.forget()
      throw cancelled('Cancelled. Nothing was created, and the invitation has ended.')
    }
    const steps = await invited.create(settings)
    const created = await readClusterDirectory(directory)
    await handOut(session, { state, desk, cluster: created, founder, forMs })
    session.output.note(keyAdvice(key, file), steps)
  } finally {
    await desk.close()
  }
}

interface Created {
  readonly state: InviteState
  readonly desk: Desk
  readonly cluster: ClusterDirectory
  readonly founder: string
  readonly forMs: number
}

async function handOut(
  session: Session,
  { state, desk, cluster, founder, forMs }: Created,
): Promise<void> {
  const { directory, output } = session
  const { genesis, name, clusterId } = cluster
  await moveKey(state.keyFileOf(founder), path.join(directory, 'people', `${founder}.key.pem`))
  rememberAndWarn(session, name, directory, founder)
  desk.handOut(cluster, forMs)
  const waiting = (): string[] => desk.unserved(genesis)
  if (output.detail === 'whole' && waiting().length > 0)
    output.note(`Handing the files to ${waiting().join(', ')} ...`)
  await desk.until(
    () => {
      output.progress(`still waiting for ${waiting().join(', ')}`)
      return waiting().length === 0
    },
    () => `The cluster exists, but these do not have its files yet: ${waiting().join(', ')}.`,
  )
  await desk.close()
  await state.forget()
  const code = shortCode(clusterId)
  output.result({ event: 'finished', directory, clusterId, shortCode: code }, () => [
    'Everybody who joined has the files. The invitation has ended.',
  ])
  output.note(
    'Next:',
    `  Ask everybody whether they see the fingerprint ${code} for the cluster.`,
    `  See that the nodes run: countersign status${session.dirOption}`,
    `  Move ${escapeLine(path.join(directory, 'ca.key.pem'))} offline. It can issue node certificates.`,
  )
}

/** With --json no warning is printed, so the event has it. */
function announce(
  { output }: Session,
  opened: FoundingInvitation,
  { endsAt }: InviteProgress,
  { warning, hasLogin }: { readonly warning: string | undefined; readonly hasLogin: boolean },
): void {
  const { address } = opened
  const invitation = encodeInvitation(opened)
  const account = hasLogin ? ' --account email:ADDRESS' : ''
  const forPeople = [
    'Each other person runs:',
    `  countersign join ${invitation} --as NAME${account}`,
  ]
  output.result({ event: 'invited', invitation, address, endsAt, warning }, () =>
    isRelayUrl(address)
      ? [
          `The invitation lasts until ${timeText(endsAt)}. Send these lines in private.`,
          'In another terminal, install the chart (docs/operating/kubernetes-nodes.md):',
          `  helm upgrade --install countersign CHART -n countersign --create-namespace -f values.yaml --set invitation=${invitation}`,
          ...forPeople,
          '',
        ]
      : [
          `Listening on ${address} until ${timeText(endsAt)}. Send these lines in private.`,
          ...forPeople,
          'Each machine runs, with its own id and address:',
          `  countersign join ${invitation} --node node-1=HOST`,
          '',
        ],
  )
}

/** An invitation that has expired is never used again, and neither is what arrived with it. */
async function invitationOf(
  { environment }: Session,
  before: InviteProgress | undefined,
  forMs: number,
): Promise<Omit<InviteProgress, 'founder' | 'keyId' | 'rules' | 'port'>> {
  const nowMs = environment.wallMs()
  if (before !== undefined && nowMs < before.endsAt) return before
  const identity = await newListenerIdentity(nowMs)
  return { identity, endsAt: nowMs + forMs, arrivals: [], removed: [], served: [] }
}

async function founderId(session: Session, before: InviteProgress | undefined): Promise<string> {
  const named = session.person() ?? before?.founder
  if (named !== undefined || !mayAsk(session)) return ownerOf(session, named)
  return ask(session, 'Your own id, such as alice:', (text) => ownerOf(session, text))
}

/** A script gives all its options again. A person at a terminal is not asked twice. */
async function rulesOf(
  session: Session,
  given: Partial<RuleSettings>,
  before: InviteProgress | undefined,
): Promise<RuleSettings> {
  const isAsked = mayAsk(session)
  if (isAsked && before === undefined) {
    session.output.note(
      'This creates a new cluster. Press Enter to accept the default in [brackets].',
    )
    return askRules(session, given)
  }
  if (isAsked) session.output.note('Continuing with your earlier answers. Options replace them.')
  const rules = { ...defaults, ...(isAsked && before?.rules), ...given }
  refuseUnfitRules(rules)
  return rules
}

function expectedIn(session: Session, { expectPeople, expectNodes }: InviteOptions): Expected {
  if (!mayAsk(session) && (expectPeople === undefined || expectNodes === undefined)) {
    throw usage(
      'Without a terminal, or with --yes or --json, `init` must know whom to wait for.',
      'Add --expect-people bob,carol,dave --expect-nodes node-1,node-2,node-3. A number in all works too.',
    )
  }
  return {
    ...(expectPeople !== undefined && { person: parseExpectation(expectPeople) }),
    ...(expectNodes !== undefined && { node: parseExpectation(expectNodes) }),
  }
}

/** Without a terminal nobody compares codes, so only a code in the options keeps a place for its owner. */
function uncheckedText({ person, node }: Expected): string | undefined {
  const open = [person, node].flatMap((wanted, at) => {
    if (typeof wanted !== 'object') return at === 0 ? 'any person' : 'any node'
    return [...wanted].flatMap(([id, code]) => (code === undefined ? id : []))
  })
  if (open.length === 0) return undefined
  return `nobody compares fingerprints here, so a thief of the invitation can take the place of ${open.join(', ')}. Use the cluster only after every \`join\` has succeeded. To prevent it, run this in a terminal without --yes and --json, or give fingerprints: --expect-people bob=FINGERPRINT.`
}

/** Refuses before anybody has joined what would be refused after. */
function refuseUnreachable(
  { person, node = 1 }: Expected,
  given: readonly string[],
  { approvals }: RuleSettings,
): void {
  const people = typeof person === 'object' ? new Set([...person.keys(), ...given]).size : person
  if (people !== undefined && people <= approvals) {
    throw usage(
      `Too few people: a change needs its author and ${approvals} others, and you expect ${people} with yourself.`,
      `Expect ${approvals + 1} or more. With ${approvals + 2}, the cluster survives a lost key.`,
    )
  }
  if ((typeof node === 'number' ? node : node.size) > limits.votersMax) {
    throw usage(`A cluster has at most ${limits.votersMax} voting nodes.`, 'Use three or five.')
  }
}

function lifetimeOf({ isTimeoutGiven, options }: Session): number {
  const ms = isTimeoutGiven ? parseTime(options.timeout ?? '') : usualMs
  if (ms <= foundingLimits.invitationMsMax) return ms
  throw usage('An invitation lasts at most 24h.', 'Use a shorter --timeout.')
}
