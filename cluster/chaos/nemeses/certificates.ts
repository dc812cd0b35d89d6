/** A node's certificate expires while the cluster runs, and is renewed. */
import { X509Certificate } from 'node:crypto'
import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import {
  issueNodeCertificate,
  readAuthority,
  type Authority,
} from '../../../src/provisioning/authority.js'
import { nodeFolder } from '../chaos-cluster.js'
import { mustCome, pause, type Nemesis } from '../nemesis.js'
import { wholeChange } from '../whole-change.js'

const goesOnWithinMs = 60_000
const saidWithinMs = 60_000
/** Long enough for a restarted node to connect, even on a busy machine. */
const lifeMs = 6000
const hourMs = 3_600_000

export const expiredCertificate: Nemesis = {
  name: 'expired-certificate',
  nodesMin: 3,
  what: 'the certificate of one node expires while it runs, and is renewed',
  strike: async ({ arena, random, signal }) => {
    const id = random.pick(arena.ids)
    const node = arena.cluster.node(id)
    const folder = nodeFolder(arena.directory, id)
    const authority = await authorityOf(arena.directory)
    if (authority === null) throw new Error('The CA of the cluster cannot be read.')
    await arena.stop(id)
    const notAfter = new Date(Date.now() + lifeMs)
    const notBefore = new Date(Date.now() - hourMs)
    await renew({ ...authority, validity: { notBefore, notAfter } }, folder, id)
    await arena.start(id)
    // Certificate validity has a resolution of one second.
    await delay(notAfter.getTime() + 1000 - Date.now())
    const others = arena.nodes.filter((each) => each !== node)
    const saidBefore = others.map((other) => other.log().length)
    // Open connections outlive a certificate, so force the node's peers to reconnect.
    await arena.links.setDead(id, true)
    await arena.links.setDead(id, false)
    arena.journal.note('fault', 'has an expired certificate, and reconnects', [id])
    await wholeChange(arena, goesOnWithinMs, 'while the certificate of a node has ended')
    await mustCome(`Nobody says that the certificate of ${id} has ended.`, saidWithinMs, () =>
      others.some((other, at) => namesEnding(other.log().slice(saidBefore[at]), id)),
    )
    await arena.stop(id)
    await renew(authority, folder, id)
    await arena.start(id)
    await node.ready()
    arena.journal.note('heal', 'has a new certificate', [id])
    await pause(random.between(200, 1000), signal)
  },
}

/** Returns true if one log line names both the node and its expired certificate. */
export function namesEnding(log: string, id: string): boolean {
  return log
    .split('\n')
    .some((line) => line.includes(id) && /certificate.*(expired|ended)/i.test(line))
}

/** Returns null if `ca.key.pem` does not match `ca.pem`. */
async function authorityOf(directory: string): Promise<Authority | null> {
  const [certificate, privateKey] = await Promise.all(
    ['ca.pem', 'ca.key.pem'].map((name) => readFile(path.join(directory, name), 'utf8')),
  )
  return readAuthority({ certificate: certificate ?? '', privateKey: privateKey ?? '' })
}

/** Issues a new certificate for the same names as the current one. */
async function renew(authority: Authority, folder: string, id: string): Promise<void> {
  const file = path.join(folder, 'certificate.pem')
  const { subjectAltName = '' } = new X509Certificate(await readFile(file))
  const names = subjectAltName.split(', ').map((name) => name.replace(/^[^:]*:/, ''))
  const pair = await issueNodeCertificate(authority, { id, names })
  await writeFile(file, pair.certificate)
  await writeFile(path.join(folder, 'certificate.key.pem'), pair.privateKey, { mode: 0o600 })
}
