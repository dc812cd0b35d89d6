/** Signs an invitation and prints it. */
import { serviceScopeOf } from '../../core/approval/index.js'
import { isLoopback, splitAddress } from '../../base/address.js'
import { pushAll } from '../../base/lists.js'
import { certificatesIn, summaryOf } from '../../base/certificates.js'
import { CountersignError } from '../../base/errors.js'
import { usage } from '../../base/failures.js'
import { parseTime, timeText } from '../../base/time-text.js'
import type { ClusterDirectory, ClusterNode, CountersignClient } from '../../client/api/index.js'
import {
  encodeInvitation,
  invitationLimits,
  invitationLink,
  invitedPerson,
  isForHuman,
  signedTermsOf,
  signInvitation,
  splitInvitation,
  tokenLengthMax,
  addsOnlyTrialKey,
  addsScopedService,
  type ClusterPins,
  type MemberInvitation,
  type InvitationTerms,
} from '../../client/api/invitations/index.js'
import { shortCode } from '../../core/signing/index.js'
import { readGovernance, readNodes } from '../../client/changes/governed-documents.js'
import { refuseInviter, subjectText } from '../../tasks/people/index.js'
import { DryRunEnd } from '../dry-run.js'
import type { ClosedSecret } from '../sealing/closed-secrets.js'
import type { Session } from '../session.js'
import { escapeLine, plainStyle, shellWord } from '../terminal-text.js'
import { sendRecord } from './invitation-records.js'
import { invitedId, subjectOf, type InvitationOptions } from './invitation-subject.js'
import { otherEnvironments } from './invited-environments.js'
import { checkInvitedPrefixes } from './invited-prefixes.js'
import { qrLines } from './qr-lines.js'
import { idleAgentWarning } from './rights.js'

const pageForm = /^https?:\/\/[\w.:/~%[\]-]{1,200}$/

export async function makeInvitation(
  session: Session,
  person: string | undefined,
  options: InvitationOptions,
): Promise<MemberInvitation> {
  const id = invitedId(person, options)
  const lifeMs = parseTime(options.for)
  if (lifeMs < 1000 || lifeMs > invitationLimits.lifeMsMax) {
    throw usage('An invitation is valid for 1s to 7d.', 'Write it like --for 2h.')
  }
  if (options.page !== undefined && !pageForm.test(options.page)) {
    throw usage('--page is not the address of a page.', 'Write it like https://ops.example/.')
  }
  const { person: inviter, signer } = await session.signer()
  const cluster = await session.cluster()
  const { clusterId, genesis, nodes } = cluster
  const client = await session.client()
  const found = await readGovernance(client, genesis)
  const members = (await readNodes(client)).map((node) => node.id)
  const subject = await subjectOf(client, found, id, options)
  const offer = {
    ...subject,
    clusterId,
    notAfter: Math.round(session.environment.wallMs() + lifeMs),
  }
  const environments = otherEnvironments(
    [...found.governed.policies()].flatMap(({ document }) => document.rules),
    { id, prefixes: serviceScopeOf(subject.program) ?? [] },
    options.alsoIn ?? [],
  )
  const others = await Promise.all(
    environments.map((one) =>
      subjectOf(client, found, one.id, { ...options, reads: one.prefixes }),
    ),
  )
  const warnings = environments.flatMap(({ warning }) => warning ?? [])
  const sealAgain = new Map<string, readonly ClosedSecret[]>()
  for (const one of [subject, ...others]) {
    refuseInviter(found, inviter, { ...offer, ...one, keyId: signer.keyId })
    if (!addsScopedService(one)) continue
    const prefixes = serviceScopeOf(one.program) ?? []
    const checked = await checkInvitedPrefixes(session, { name: one.id, prefixes })
    sealAgain.set(one.id, checked.sealAgain)
    pushAll(warnings, checked.warnings)
  }
  if (session.isDryRun) {
    for (const warning of warnings) session.output.warn(warning)
    const whom = [subject, ...others].map((one) => subjectText(one))
    throw new DryRunEnd({
      further: [
        `This would invite ${whom.join(' and ')}. A change follows once the request arrives.`,
      ],
    })
  }
  const listed = nodes.filter((node) => node.joined !== true || members.includes(node.id))
  const invitation = await signInvitation(pinsOf(cluster, listed), offer, signer, others)
  if (others.length > 0 && encodeInvitation(invitation).length > tokenLengthMax) {
    throw usage(
      'These prefixes and environments do not fit into one invitation.',
      'Name fewer prefixes, and add the others once the service has joined.',
    )
  }
  const records = splitInvitation(invitation).map((one) => ({ terms: signedTermsOf(one) }))
  await Promise.all(records.map((record) => sendRecord(session, record))).catch(
    (thrown: unknown) => {
      const why = escapeLine(CountersignError.from(thrown).message)
      session.output.warn(
        `no node has noted the invitation, so it can be withdrawn only once it is used. ${why}`,
      )
    },
  )
  const page = !isForHuman(subject)
    ? undefined
    : (options.page ?? (await pageOf(session, client, listed)))
  print(session, invitation, page, sealAgain)
  for (const warning of warnings) session.output.warn(warning)
  const idle = subject.adds === 'person' && idleAgentWarning(found.governed, invitedPerson(subject))
  if (typeof idle === 'string') session.output.warn(idle)
  return invitation
}

/** Needs no key, because the line says only what the cluster folder says. */
export async function showReaderLine(session: Session): Promise<void> {
  const cluster = await session.cluster()
  const { clusterId, name, nodes } = cluster
  const invitation = encodeInvitation({ kind: 'reader', clusterId, ...pinsOf(cluster, nodes) })
  const line = `countersign join ${invitation}`
  session.output.result({ event: 'invited', adds: null, clusterId, invitation, line }, () => [
    `Public files of the cluster "${escapeLine(name)}", fingerprint ${shortCode(clusterId)}`,
    '',
    line,
    '',
  ])
  session.output.note(
    'Run the line on any number of machines. It has no secret, allows nothing, and does not expire.',
    'Send it where nobody can replace it: those machines will trust the cluster that it names.',
  )
}

function pinsOf({ ca, restores }: ClusterDirectory, nodes: readonly ClusterNode[]): ClusterPins {
  return { nodes, caPins: certificatesIn(ca).map((one) => summaryOf(one).fingerprint), restores }
}

/** Prefers a page with TLS. Passkeys need that or the name localhost, and do not work at an IP address. */
async function pageOf(
  { eachNodeMs }: Session,
  client: CountersignClient,
  nodes: readonly ClusterNode[],
): Promise<string> {
  const answers = await Promise.all(
    nodes.map((node) =>
      client.mailbox.page(node.client, { deadlineMs: eachNodeMs }).catch(() => ''),
    ),
  )
  const pages = answers.filter((page) => pageForm.test(page))
  const page = pages.find((one) => one.startsWith('https:')) ?? pages[0]
  return (page ?? `http://${nodes[0]?.status ?? ''}/`).replace('//127.0.0.1:', '//localhost:')
}

function print(
  { output, environment, route }: Session,
  invitation: MemberInvitation,
  page: string | undefined,
  sealAgain: ReadonlyMap<string, readonly ClosedSecret[]>,
): void {
  const { terms, nodes, others } = invitation
  const token = encodeInvitation(invitation)
  // A program may join from inside the nodes' network. A person most likely comes the inviter's way.
  const via = route.via !== undefined && isForHuman(terms) ? ` --via ${shellWord(route.via)}` : ''
  const line = `countersign join ${token}${via}${terms.adds === 'node' ? ` --node ${terms.id}=HOST` : ''}`
  const link = page === undefined ? undefined : invitationLink(page, token)
  if (link !== undefined && environment.stderr.isTerminal) {
    output.note(qrLines(link, environment.stderr.columns, output.remarkStyle !== plainStyle))
  }
  const more = {
    sealAgain: sealAgain.get(terms.id),
    alsoIn: others?.map(({ terms: { id, program } }) => ({
      id,
      program,
      sealAgain: sealAgain.get(id),
    })),
  }
  const subjects = splitInvitation(invitation).map((one) => subjectText(one.terms))
  output.result({ event: 'invited', ...terms, invitation: token, line, link, ...more }, () => [
    `Invitation for ${subjects.join(' and ')}, valid until ${timeText(terms.notAfter)}`,
    '',
    line,
    ...(link === undefined ? [] : ['', escapeLine(link)]),
    '',
  ])
  output.note(
    others === undefined
      ? sendText(terms)
      : 'Run the line once, on a machine that may hold the keys of all these environments. Send it privately.',
  )
  const warning = warningOf(terms)
  if (warning !== undefined) output.warn(warning)
  if (
    route.via === undefined &&
    nodes.every(({ client }) => isLoopback(splitAddress(client).host))
  ) {
    output.note('The nodes listen on loopback, so the invitation works only on this machine.')
  } else if (/^http:(?!\/\/localhost[:/])/.test(page ?? '')) {
    output.note('A passkey needs HTTPS. Set advertise.page on the nodes, or add --page <url>.')
  }
}

function sendText(terms: InvitationTerms): string {
  const { adds, id, program } = terms
  if (isForHuman(terms)) return `Send ${id} the line, or the link for a passkey. Send it privately.`
  if (adds === 'node')
    return "Run the line on the node's machine, with its name or address as HOST."
  if (addsOnlyTrialKey(terms)) return `Run the line with the folder of ${id}. Send it privately.`
  const text = `Run the line where ${id} will run. Send it privately.`
  if (program?.kind === 'agent') {
    return `${text} For a pipeline, run it in the repository and add --dir deploy/countersign.`
  }
  return adds === 'person' && !addsScopedService(terms)
    ? `${text} This key only signs. For sealed values: countersign invite ${id} --sealed`
    : text
}

function warningOf(terms: InvitationTerms): string | undefined {
  const { adds, id, groups, replaces } = terms
  if (replaces !== undefined) {
    return `${id} has a key already, and the new one cannot open what was sealed for it. For a second machine, copy the identity file and use --read-only.`
  }
  return adds === 'person' && isForHuman(terms) && groups.length === 0
    ? `${id} will not be in any group, and so cannot propose or approve.`
    : undefined
}
