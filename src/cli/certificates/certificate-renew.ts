import { mkdir, readFile } from 'node:fs/promises'
import path from 'node:path'
import type { Command } from 'commander'
import { certificatesIn, dayMs, summaryOf } from '../../base/certificates.js'
import { keepOutOfGit } from '../../base/out-of-git.js'
import { decodeLeniently } from '../../base/text.js'
import { askNodes, listedMembers } from './distribute-ca.js'
import {
  authorityOf,
  certificateFilesIn,
  certifiedFor,
  certifyNodeKey,
  defaultCaKeyFile,
  hostOf,
  issueNodeCertificate,
  issueServerCertificate,
  namesIn,
  nodeCertificateFiles,
  presentedCertificate,
  replaceKeepingOld,
  subjectAltNames,
  trusts,
  useOf,
  type CertificateAuthority,
  type CertificateFiles,
  type Use,
  type Validity,
} from '../../tasks/provisioning/index.js'
import type { ClusterDirectory } from '../../client/api/index.js'
import type { OpenSession } from '../command-module.js'
import { escapeLine, shellWord } from '../terminal-text.js'
import { badInput, usage } from '../../base/failures.js'
import { timeText } from '../../base/time-text.js'
import type { Session } from '../session.js'
import { alsoNameOption } from '../shared-options.js'

interface Options {
  readonly caKey?: string
  readonly alsoName?: readonly string[]
  readonly days?: string
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument(
      '[what...]',
      'node ids, node folders, or certificate files of edges (default: all nodes)',
    )
    .option('--ca-key <file>', "the CA's private key (default: <dir>/ca.key.pem)")
    .option(...alsoNameOption)
    .option('--days <n>', 'how many days they are valid (default: as long as the CA)')
    .addHelpText('after', remarks)
    .action(async (what: readonly string[], options: Options) => {
      const session = open()
      const { output, eachNodeMs } = session
      const cluster = await session.cluster()
      const keyFile = session.resolve(options.caKey ?? defaultCaKeyFile(session.directory))
      const authority = await authorityOf(cluster, keyFile)
      const validity = validityOf(authority, options.days, session)
      const places = await filesToRenew(session, cluster, what)
      await refuseOtherCa(session, authority, keyFile)
      const made = []
      for (const place of places) {
        const names = [...(await namesFor(place, cluster, session)), ...(options.alsoName ?? [])]
        const pair = await issue(authority, place, names, validity)
        await writeCertificate(place, pair, cluster.ca)
        made.push({ place, ends: validity.notAfter, ...fingerprintOf(pair) })
      }
      output.progress('waiting for the nodes to load the certificates ...')
      const renewed = await Promise.all(
        made.map(async ({ place, ends, fingerprint }) => {
          const node = cluster.nodes.find(({ id }) => id === place.node)
          const isHere = node !== undefined && place.copyTo === undefined
          const use = isHere ? await useOf(node, fingerprint, eachNodeMs, session.route.via) : null
          return { place, ends, use }
        }),
      )
      output.result(
        {
          renewed: renewed.map(({ place, ends, use }) => ({
            ...(place.node !== null && { node: place.node }),
            certificate: place.certificate,
            certificateKey: place.kept === undefined ? place.key : '',
            endsAt: ends.toISOString(),
            ...(use !== null && { inUse: use === 'in use' }),
          })),
        },
        () =>
          renewed.flatMap(({ place, ends, use }) => [
            `${escapeLine(place.node ?? place.certificate)}  valid until ${ends.toISOString().slice(0, 10)}${use === 'in use' ? ', in use' : ''}`,
            ...stepsFor(place, use),
          ]),
      )
    })
}

const remarks = `
The certificates keep their names and addresses. A running node loads the new
files within seconds, and no connection is interrupted. The old files are kept
as *.old. This also works after the old certificates have expired.
A node with a file in <dir>/enrolments keeps its key, which stays on its machine.`

function stepsFor(place: CertificateFiles, use: Use | null): readonly string[] {
  if (place.copyTo !== undefined) {
    const from = shellWord(path.dirname(place.certificate))
    const to = shellWord(place.node ?? '')
    const key = place.kept === undefined ? ' certificate.key.pem' : ''
    return [
      '  Copy the files into the folder of the node:',
      `    tar -C ${from} -cz ca.pem certificate.pem${key} | ssh ${shellWord(place.copyTo)} 'tar -C ${to} -xz'`,
      `  Then delete ${from}.`,
    ]
  }
  if (use === null || use === 'in use') return []
  const files = [place.certificate, place.key, place.ca ?? ''].map(escapeLine).join(' ')
  return [
    use === 'no answer'
      ? '  The node does not answer. It loads the files when it starts. If it runs on another machine, copy them into its folder there:'
      : '  The node still uses another certificate. Copy these files into its folder on its machine. It loads them automatically:',
    `    ${files}`,
  ]
}

function validityOf(
  authority: CertificateAuthority,
  days: string | undefined,
  { environment, output }: Session,
): Validity {
  const nowMs = environment.wallMs()
  const { notAfter } = authority.validity
  if (notAfter.getTime() <= nowMs) {
    throw badInput(
      `This CA expired on ${notAfter.toISOString().slice(0, 10)}. Its certificates are no longer accepted.`,
      'Replace it: `countersign certificate new-ca`.',
    )
  }
  if (days === undefined) return authority.validity
  if (!/^[1-9]\d{0,4}$/.test(days)) throw usage(`--days ${days} is not a number of days.`)
  const endsAtMs = Math.min(nowMs + Number(days) * dayMs, notAfter.getTime())
  if (endsAtMs < nowMs + Number(days) * dayMs) {
    output.warn(`The certificates end with their CA at ${timeText(endsAtMs)}, not in ${days} days.`)
  }
  // Backdate by an hour to allow for clock skew.
  return { notBefore: new Date(nowMs - dayMs / 24), notAfter: new Date(endsAtMs) }
}

async function filesToRenew(
  session: Session,
  cluster: ClusterDirectory,
  what: readonly string[],
): Promise<readonly CertificateFiles[]> {
  const { directory, resolve } = session
  const known = await nodeCertificateFiles(directory)
  const members = (await listedMembers(session)).map(({ id }) => id)
  const all = new Set([...cluster.nodes.map(({ id }) => id), ...known.keys()])
  const gone = [...all].filter((id) => !members.includes(id))
  if (what.length === 0 && gone.length > 0) {
    session.output.note(
      `Not renewed, because no longer in the cluster: ${escapeLine(gone.join(', '))}`,
    )
  }
  const ids = what.length === 0 ? members : what
  return Promise.all(
    ids.map(async (name): Promise<CertificateFiles> => {
      const place = known.get(name) ?? (await certificateFilesIn(resolve(name)))
      if (place !== null) return place
      if (name.endsWith('.pem')) {
        const certificate = resolve(name)
        const key = certificate.replace(/\.pem$/, '.key.pem')
        return { node: null, ca: null, certificate, key }
      }
      const node = cluster.nodes.find(({ id }) => id === name)
      if (node === undefined) {
        throw badInput(
          `"${name}" is not a node id, a node folder or a certificate file.`,
          `Nodes: ${cluster.nodes.map(({ id }) => id).join(', ')}.`,
        )
      }
      const folder = path.join(directory, 'renewed', name)
      await mkdir(folder, { recursive: true, mode: 0o700 })
      const [ca, certificate, key] = ['ca.pem', 'certificate.pem', 'certificate.key.pem'].map(
        (file) => path.join(folder, file),
      )
      const files = { ca: ca ?? '', certificate: certificate ?? '', key: key ?? '' }
      const kept = await certifiedFor(directory, name)
      return { node: name, ...files, copyTo: hostOf(node), ...(kept && { kept }) }
    }),
  )
}

/**
 * Returns the names in the existing certificate. For a remote node, returns the names in the certificate that it
 * presents, plus the host that it is dialled at.
 */
async function namesFor(
  { node: id, certificate, kept }: CertificateFiles,
  { nodes }: ClusterDirectory,
  { eachNodeMs, route }: Session,
): Promise<readonly string[]> {
  const before = await namesIn(certificate)
  if (before !== null) return before
  const node = nodes.find((each) => each.id === id)
  if (node === undefined) {
    throw badInput(
      `${certificate} is not a certificate.`,
      'To create one for an edge: `countersign edge certificate`.',
    )
  }
  const shown = await presentedCertificate(node, eachNodeMs, route.via)
  const names = shown === null || shown === 'refused' ? null : subjectAltNames(shown.subjectAltName)
  // Prefer the enrolment's names: a node that keeps its own key must not choose its names, and the presented
  // certificate is unauthenticated.
  return [...(subjectAltNames(kept?.subjectAltName) ?? names ?? []), hostOf(node)]
}

/** Without `privateKey`, the node keeps the key that it has. */
interface RenewedCertificate {
  readonly certificate: string
  readonly privateKey?: string
}

async function issue(
  authority: CertificateAuthority,
  { node, kept }: CertificateFiles,
  names: readonly string[],
  validity: Validity,
): Promise<RenewedCertificate> {
  if (node === null) return issueServerCertificate(authority, names, validity)
  const subject = { id: node, names, validity }
  if (kept === undefined) return issueNodeCertificate(authority, subject)
  return { certificate: await certifyNodeKey(authority, subject, kept.tlsKey) }
}

async function writeCertificate(
  place: CertificateFiles,
  pair: RenewedCertificate,
  ca: string,
): Promise<void> {
  const { ca: caFile } = place
  const trusted =
    caFile === null
      ? null
      : await readFile(caFile)
          .then(decodeLeniently)
          .catch(() => null)
  if (caFile !== null && trusted !== ca) await replaceKeepingOld(caFile, ca)
  // The write order does not matter: a node loads the key and the certificate only when they match.
  if (pair.privateKey !== undefined) {
    await keepOutOfGit(place.key)
    await replaceKeepingOld(place.key, pair.privateKey, 0o600)
  }
  await replaceKeepingOld(place.certificate, pair.certificate)
}

function fingerprintOf({ certificate }: RenewedCertificate): { readonly fingerprint: string } {
  const [own] = certificatesIn(certificate)
  return { fingerprint: own === undefined ? '' : summaryOf(own).fingerprint }
}

/**
 * During a CA replacement, refuses the old CA's key, whose certificates would have to be renewed again. Also refuses
 * while a node does not trust the new CA, because it would reject peers with new certificates.
 */
async function refuseOtherCa(
  session: Session,
  authority: CertificateAuthority,
  keyFile: string,
): Promise<void> {
  const { ca } = await session.cluster()
  const authorities = certificatesIn(ca)
  const newCa = authorities.at(-1)
  const [own] = certificatesIn(authority.certificate.toString('pem'))
  if (authorities.length < 2 || newCa === undefined || own === undefined) return
  const { fingerprint } = summaryOf(own)
  if (fingerprint !== summaryOf(newCa).fingerprint) {
    throw badInput(
      `${keyFile} is the key of the old CA, which is being replaced.`,
      'Use the key of the new CA: --ca-key <file>.',
    )
  }
  const behind = [...(await askNodes(session)).values()].filter(
    (answer) => trusts(answer, fingerprint) === false,
  )
  if (behind.length === 0) return
  throw badInput(
    `${behind.map(({ nodeId }) => nodeId).join(', ')} would refuse the new certificates, because ca.pem there does not have the new CA.`,
    `Copy ${path.join(session.directory, 'ca.pem')} into the folder of each of these nodes, then run this again.`,
  )
}
