/** What a team knows about its program beyond the commands in a case. A program that is not listed runs too. */
import path from 'node:path'
import { ownAddress, sourceFolder, wordsOf } from './cases.js'

export interface Program {
  /** A shell command that prepares the program's folder. */
  readonly prepare?: string
  readonly health?: string
  readonly requests?: readonly string[]
  /** Private files that the plan hands to the trial. */
  readonly copy?: readonly string[]
  /** If this process is root, so are the program and its agent. Many of the others refuse that. */
  readonly startsAsRoot?: true
}

export const connectsTo = (port: number): string => `bash -c "</dev/tcp/${ownAddress}/${port}"`

const shop = `http://${ownAddress}:8080`
const shopRequests = ['/no-such-page', '/assets/shop.css', '/api/orders'].map((page) => shop + page)

export const programs: Readonly<Record<string, Program>> = {
  nginx: {
    prepare: `mkdir -p tmp site/assets && cd site &&
      echo Welcome >index.html && echo Not here >missing.html && echo 'p {}' >assets/shop.css`,
    health: `${shop}/`,
    requests: shopRequests,
    startsAsRoot: true,
  },
  // Every URL of this proxy leads to a backend, which no trial has. So its health check only connects.
  haproxy: { requests: shopRequests, startsAsRoot: true },
  prometheus: { health: `http://${ownAddress}:9090/-/ready` },
  // Without `-e`, an answer that asks for the password counts too.
  redis: { health: `redis-cli -h ${ownAddress} ping` },
  postgresql: {
    prepare: 'initdb --no-sync --auth=reject data',
    health: `pg_isready -h ${ownAddress}`,
    copy: ['data'],
  },
  pgbouncer: { prepare: `umask 077 && echo '"shop" "an-invented-word"' >users.txt` },
  sshd: { prepare: 'ssh-keygen -q -t ed25519 -N "" -f hostkey' },
  unbound: { health: `dig +tries=1 +time=1 @${ownAddress} -p 5053 shop.larch.example` },
}

/** Debian puts servers where only root, or nobody, looks by default. */
export const searchPath = [
  process.env['PATH'],
  '/usr/sbin',
  ...[18, 17, 16, 15].map((version) => `/usr/lib/postgresql/${version}/bin`),
].join(':')

export const chartFolder = process.env['JUPYTERHUB_CHART'] ?? path.join(sourceFolder, 'chart')

const replacedWords = new Map([
  // OpenSSH refuses to be started through the PATH.
  ['sshd', '/usr/sbin/sshd'],
  ['JUPYTERHUB_CHART', './chart'],
])

export function commandOf(line: string): readonly string[] {
  return wordsOf(line).map((word) => replacedWords.get(word) ?? word)
}
