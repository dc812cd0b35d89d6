/** The users and host names that a sandbox knows. */
import { isIP } from 'node:net'
import { hostname } from 'node:os'
import { readText } from '../../host-files.js'
import type { SandboxFile } from '../types.js'

/** Root's trials run under this id. Debian reserves it, so unlike `nobody` it owns no file and no process. */
export const unusedId = 65533

export const isRoot = (): boolean => process.getuid?.() === 0

export function sandboxUser(): { readonly uid: number; readonly gid: number } {
  const orUnused = (id = 0): number => (isRoot() || id === 0 ? unusedId : id)
  return { uid: orUnused(process.getuid?.()), gid: orUnused(process.getgid?.()) }
}

export function nameFilesOf(hosts: readonly string[]): SandboxFile[] {
  const { uid, gid } = sandboxUser()
  const known = readText('/etc/hosts')
    .split('\n')
    .flatMap((line) => line.replace(/#.*/, '').trim().split(/\s+/).slice(1))
  const names = [...new Set(['localhost', hostname(), ...hosts, ...known.slice(0, 1000)])].filter(
    (name) => /^[\w.-]{1,254}$/.test(name) && isIP(name) === 0,
  )
  return Object.entries({
    '/etc/passwd': accountsOf('/etc/passwd', [uid, gid], `trial:x:${uid}:${gid}::/tmp:/bin/sh`),
    '/etc/group': accountsOf('/etc/group', [gid], `trial:x:${gid}:`),
    '/etc/hosts': names.map((name) => `127.0.0.1 ${name}`),
    '/etc/nsswitch.conf': ['passwd', 'group', 'hosts', 'services', 'protocols'].map(
      (table) => `${table}: files`,
    ),
    '/etc/resolv.conf': ['nameserver 127.0.0.1', 'options timeout:1 attempts:1'],
  }).map(([path, lines]) => ({ path, content: Buffer.from(`${lines.join('\n')}\n`) }))
}

/**
 * The host's names stay, so that a mistyped user fails as it would live. All but root get the sandbox's ids, because
 * some programs check that they have become the user in their settings. The first row gives those ids their name.
 */
function accountsOf(file: string, ids: readonly number[], fallback: string): string[] {
  const rows = readText(file)
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => line.split(':'))
  const own = rows.find((row) => row[2] === String(ids[0])) ?? fallback.split(':')
  return [own, ...rows.filter((row) => row !== own)].map(([name, , ...rest]) =>
    [name, 'x', ...(rest[0] === '0' ? rest : [...ids, ...rest.slice(ids.length)])].join(':'),
  )
}
