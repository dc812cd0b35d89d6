/** Recognizes the files that a trial must not read, even in a folder of its own service. */
import { createPrivateKey } from 'node:crypto'
import { statfsSync, type Stats } from 'node:fs'
import path from 'node:path'
import { attempt, readStart } from '../../host-files.js'

/** Other tools have fixed these names for their credentials. A word in a name that a team chooses proves nothing. */
const credentialFolders = new Set(
  '.ssh .gnupg .aws .azure .kube .docker .git .hg .svn .terraform .countersign .secrets'.split(' '),
)
const credentialFiles = [
  /^\.env(rc|[.-].*)?$/,
  /^\.(netrc|npmrc|pypirc|pgpass|my\.cnf|git-credentials|vault-token|s3cfg|\w+_history)$/,
  /^(\.?htpasswd|g?shadow-?|kubeconfig|master\.key|id_(rsa|dsa|ecdsa|ed25519))$/,
  /\.(env|p12|pfx|jks|keystore|keytab|tfstate|tfstate\.backup)$/,
]
const packageFolder = /\/(node_modules|site-packages|dist-packages|vendor|\.?venv)(\/|$)/
const keyFileName = /\.(pem|key|priv|ppk)$|[_-]key$/
/** The header alone also occurs in code that parses keys, so key material must follow it. */
const privateKey =
  /PRIVATE KEY( BLOCK)?-----(\s|\\[rn]){1,80}([A-Za-z0-9+/]{20}|Proc-Type|Version|Comment)|AGE-SECRET-KEY-(PQ-)?1[A-Z0-9]{50}|^PuTTY-User-Key-File/
const searchedBytes = 65_536
/** TMPFS_MAGIC of linux/magic.h. */
const memoryFileSystem = 0x01021994

export const isInPackage = (file: string): boolean => packageFolder.test(file)

export function isPublic(stats: Stats): boolean {
  const needed = stats.isDirectory() ? 0o005 : 0o004
  return (stats.mode & needed) === needed
}

/** Whether the name alone is a reason to ask `isPrivate`, where there are too many files to read them all. */
export const isSuspect = (folder: string, name: string): boolean =>
  name.startsWith('..') ||
  credentialFolders.has(name) ||
  keyFileName.test(name) ||
  (/\.(json|ya?ml)$/.test(name) && !isInPackage(folder)) ||
  credentialFiles.some((pattern) => pattern.test(name))

export function isPrivate(file: string, stats: Stats): boolean {
  const name = path.basename(file)
  if (!isPublic(stats) || credentialFolders.has(name)) return true
  if (stats.isDirectory()) return isMountedSecret(file)
  if (file === '/etc/environment' || credentialFiles.some((pattern) => pattern.test(name)))
    return true
  const start = readStart(file, searchedBytes)
  return start === undefined || privateKey.test(start) || isBinaryKey(start)
}

/** The kubelet keeps a volume's files in a folder named `..` and a date. A Secret is in memory, and a ConfigMap on disk. */
const isMountedSecret = (folder: string): boolean =>
  /^\.\.\d{4}_/.test(path.basename(folder)) &&
  attempt(() => statfsSync(folder).type) === memoryFileSystem

/** A key in DER begins with the tag of a sequence, which is the character 0. */
function isBinaryKey(content: string): boolean {
  if (!content.startsWith('0')) return false
  const key = Buffer.from(content, 'latin1')
  return (['pkcs8', 'pkcs1', 'sec1'] as const).some(
    (type) => attempt(() => createPrivateKey({ key, type, format: 'der' })) !== undefined,
  )
}
