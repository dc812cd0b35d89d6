/** Recognizes the files that a trial must not read. */
import type { Stats } from 'node:fs'
import path from 'node:path'
import { readStart } from '../../host-files.js'

const credentialFolders = new Set(
  '.ssh .gnupg .aws .azure .kube .docker .git .hg .svn .terraform .countersign .secrets'.split(' '),
)
const credentialFiles = [
  /^\.env(rc|[.-].*)?$/,
  /^\.(netrc|npmrc|pypirc|pgpass|my\.cnf|git-credentials|vault-token|s3cfg|\w+_history)$/,
  /^(\.?htpasswd|g?shadow-?|kubeconfig|master\.key|id_(rsa|dsa|ecdsa|ed25519))$/,
  /\.(env|p12|pfx|jks|keystore|keytab|tfstate|tfstate\.backup)$/,
]
/** Packages use these names for code and schemas, so they count only outside of packages. */
const credentialWords =
  /^(secrets?|credentials?|tokens?|passwords?)(\.(json|ya?ml|toml|ini|txt|properties))?$|\.(key|secret|token)$/
const packageFolder = /\/(node_modules|site-packages|dist-packages|vendor|\.?venv)(\/|$)/
const keyFileName = /\.(pem|key|priv|ppk)$|[_-]key$/
/** The header alone also occurs in code that parses keys, so key material must follow it. */
const privateKey =
  /PRIVATE KEY( BLOCK)?-----(\s|\\[rn]){1,80}([A-Za-z0-9+/]{20}|Proc-Type|Version|Comment)|AGE-SECRET-KEY-(PQ-)?1[A-Z0-9]{50}|^PuTTY-User-Key-File/
const searchedBytes = 65_536

export const isInPackage = (file: string): boolean => packageFolder.test(file)

export function isPublic(stats: Stats): boolean {
  const needed = stats.isDirectory() ? 0o005 : 0o004
  return (stats.mode & needed) === needed
}

/** Whether the name alone is a reason to ask `isPrivate`, where there are too many files to read them all. */
export const isSuspect = (name: string): boolean =>
  credentialFolders.has(name) ||
  keyFileName.test(name) ||
  credentialWords.test(name) ||
  credentialFiles.some((pattern) => pattern.test(name))

export function isPrivate(file: string, stats: Stats): boolean {
  const name = path.basename(file)
  if (!isPublic(stats) || credentialFolders.has(name)) return true
  if (stats.isDirectory()) return name === 'secrets' && !isInPackage(file)
  if (file === '/etc/environment' || credentialFiles.some((pattern) => pattern.test(name)))
    return true
  // root.key is the public trust anchor of DNSSEC.
  if (credentialWords.test(name) && name !== 'root.key' && !isInPackage(file)) return true
  const start = readStart(file, searchedBytes)
  return start === undefined || privateKey.test(start)
}
