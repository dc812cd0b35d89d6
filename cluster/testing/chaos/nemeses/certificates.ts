/** A node's certificate expires while the cluster runs, and is renewed. */
import { X509Certificate } from 'node:crypto'
import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import {
  issueNodeCertificate,
  readAuthority,
  type CertificateAuthority,
} from '../../../../src/tasks/provisioning/index.js'
import { nodeFolder } from '../chaos-cluster.js'
import { waitFor, pause, type Nemesis } from '../nemesis.js'
import { expectChangeActivates } from '../whole-change.js'

const recoversWithinMs = 60_000
const loggedWithinMs = 60_000
/** Long enough for a restarted node to connect, even on a busy machine. */
const lifeMs = 6000
const hourMs = 3_600_000

export const expiredCertificate: Nemesis = {
  name: 'expired-certificate',
  nodesMin: 3,
  what: 'the certificate of one node expires while it runs, and is renewed',
  strike: async ({ chaos, random, signal }) => {
    const id = random.pick(chaos.ids)
    const node = chaos.cluster.node(id)
    const folder = nodeFolder(chaos.directory, id)
    const authority = await authorityOf(chaos.directory)
    if (authority === null) throw new Error('The CA of the cluster cannot be read.')
    await chaos.stop(id)
    const notAfter = new Date(Date.now() + lifeMs)
    const notBefore = new Date(Date.now() - hourMs)
    await renew({ ...authority, validity: { notBefore, notAfter } }, folder, id)
    await chaos.start(id)
    // Certificate validity has a resolution of one second.
    await delay(notAfter.getTime() + 1000 - Date.now())
    const others = chaos.nodes.filter((each) => each !== node)
    const logLengthBefore = others.map((other) => other.log().length)
    // Open connections outlive a certificate, so force the node's peers to reconnect.
    await chaos.links.setDead(id, true)
    await chaos.links.setDead(id, false)
    chaos.journal.note('fault', 'has an expired certificate, and reconnects', [id])
    await expectChangeActivates(
      chaos,
      recoversWithinMs,
      'while the certificate of a node has ended',
    )
    await waitFor(`Nobody says that the certificate of ${id} has ended.`, loggedWithinMs, () =>
      others.some((other, at) => reportsExpiry(other.log().slice(logLengthBefore[at]), id)),
    )
    await chaos.stop(id)
    await renew(authority, folder, id)
    await chaos.start(id)
    await node.ready()
    chaos.journal.note('heal', 'has a new certificate', [id])
    await pause(random.between(200, 1000), signal)
  },
}

/** Returns true if one log line names both the node and its expired certificate. */
export function reportsExpiry(log: string, id: string): boolean {
  return log
    .split('\n')
    .some((line) => line.includes(id) && /certificate.*(expired|ended)/i.test(line))
}

/** Returns null if `ca.key.pem` does not match `ca.pem`. */
async function authorityOf(directory: string): Promise<CertificateAuthority | null> {
  const [certificate, privateKey] = await Promise.all(
    ['ca.pem', 'ca.key.pem'].map((name) => readFile(path.join(directory, name), 'utf8')),
  )
  return readAuthority({ certificate: certificate ?? '', privateKey: privateKey ?? '' })
}

/** Issues a new certificate for the same names as the current one. */
async function renew(authority: CertificateAuthority, folder: string, id: string): Promise<void> {
  const file = path.join(folder, 'certificate.pem')
  const { subjectAltName = '' } = new X509Certificate(await readFile(file))
  const names = subjectAltName.split(', ').map((name) => name.replace(/^[^:]*:/, ''))
  const pair = await issueNodeCertificate(authority, { id, names })
  await writeFile(file, pair.certificate)
  await writeFile(path.join(folder, 'certificate.key.pem'), pair.privateKey, { mode: 0o600 })
}
