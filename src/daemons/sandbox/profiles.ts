/** What bubblewrap isolates for a check and for a trial. Only the overlays need a bubblewrap newer than 0.4. */
import path from 'node:path'
import { listFolder, realPathOf, statsOf } from '../host-files.js'
import { systemFolders } from './files/installations.js'
import type { Mount } from './files/layout.js'
import { isRoot, sandboxUser } from './files/names.js'

/** An option of bubblewrap without its dashes, and its arguments. */
type Option = readonly [name: string, ...values: (string | number)[]]

interface Profile {
  /** It shares all other namespaces with its parent. */
  readonly namespaces: readonly ('user' | 'pid' | 'net' | 'ipc' | 'uts' | 'cgroup-try')[]
  readonly process: readonly Option[]
  /** A later mount covers an earlier one. */
  readonly mounts: readonly Option[]
  readonly folder: string
}

export function optionsOf(profile: Profile): string[] {
  const unshared = profile.namespaces.map((name): Option => [`unshare-${name}`])
  const options: Option[] = [
    ...unshared,
    ...profile.process,
    ...profile.mounts,
    ['chdir', profile.folder],
  ]
  return options.flatMap(([name, ...values]) => [`--${name}`, ...values.map(String)])
}

const ifRoot = (option: Option): Option[] => (isRoot() ? [option] : [])

interface CheckView {
  readonly folder: string
  readonly hidden: readonly string[]
  readonly overlaid: readonly string[]
  readonly withheld?: readonly string[]
}

/** A check keeps the network and can read the machine's files, because linters and scripts for staging rely on both. */
export function checkProfile({ folder, hidden, overlaid, withheld = [] }: CheckView): Profile {
  const resolver = realPathOf('/etc/resolv.conf')
  return {
    namespaces: ['pid', 'ipc'],
    // `nginx -t` binds its ports.
    process: [
      ['die-with-parent'],
      ['cap-drop', 'ALL'],
      ...ifRoot(['cap-add', 'CAP_NET_BIND_SERVICE']),
    ],
    mounts: [
      ['ro-bind', '/', '/'],
      // A proposal can choose these folders, so all that hides something is mounted after them.
      ...overlaid.map((at): Option => ['overlay-src', at, '--tmp-overlay', at]),
      ...withheld.map((file): Option => ['dev-bind', '/dev/null', file]),
      ['dev', '/dev'],
      ['proc', '/proc'],
      // Validators open their pid and log files here. /run also has the sockets of Docker and systemd, which lead out.
      ...['/run', '/var/log'].map(realPathOf).flatMap(emptied),
      ['ro-bind-try', resolver, resolver],
      ...hidden.map(realPathOf).flatMap(covered),
      ['bind', folder, folder],
    ],
    folder,
  }
}

function covered(file: string): Option[] {
  const stats = statsOf(file)
  // The path is resolved already, so a link here leads nowhere.
  if (stats === undefined || stats.isSymbolicLink()) return []
  return [stats.isDirectory() ? ['tmpfs', file] : ['ro-bind', '/dev/null', file]]
}

/** Its subfolders remain, such as /var/log/nginx. */
function emptied(folder: string): Option[] {
  const inner = listFolder(folder).filter((entry) => entry.isDirectory())
  return [...covered(folder), ...inner.map(({ name }): Option => ['dir', path.join(folder, name)])]
}

export const descriptors = { control: 3, info: 4, usersMapped: 5, filter: 6 }
export const outerPaths = { files: '/.trial/files', filter: '/.trial/filter' }

const sourceOf = (index: number): string => `/.trial/${index}`

/**
 * A trial has two layers. The outer one makes the namespaces, in which a shell sets what bubblewrap has no option for.
 * The inner one drops all privileges, and shows the trial's files. Nothing outside of it runs any of those files.
 */
export function trialProfile(
  mounts: readonly Mount[],
  toolFiles: readonly string[],
): Record<'outer' | 'inner', Profile> {
  const { uid, gid } = sandboxUser()
  const { files } = outerPaths
  const outer: Profile = {
    namespaces: ['user', 'pid', 'net', 'ipc', 'uts'],
    process: [
      ['as-pid-1'],
      ['uid', 0],
      ['gid', 0],
      ['cap-add', 'ALL'],
      ['info-fd', descriptors.info],
      ...ifRoot(['userns-block-fd', descriptors.usersMapped]),
    ],
    mounts: [
      ['proc', '/proc'],
      ['dev', '/dev'],
      ['dir', '/tmp'],
      ['dir', files],
      // bubblewrap makes parts of its own /proc read-only. The settings and the inner /proc need a whole one.
      ['bind', '/proc', '/.trial/proc'],
      ...[...systemFolders, '/etc/ld.so.cache', ...toolFiles].flatMap((file): Option[] => [
        ['dir', path.dirname(file)],
        ['ro-bind-try', file, file],
      ]),
      ...mounts.flatMap(({ from }, index): Option[] =>
        from === undefined ? [] : [['ro-bind-try', from, sourceOf(index)]],
      ),
    ],
    folder: '/',
  }
  const inner: Profile = {
    namespaces: ['user', 'pid', 'cgroup-try'],
    process: [
      ['uid', uid],
      ['gid', gid],
      ['cap-drop', 'ALL'],
      ['new-session'],
      ['seccomp', descriptors.filter],
    ],
    mounts: [
      ['bind', files, '/'],
      ['proc', '/proc'],
      ['dev', '/dev'],
      ['bind', `${files}/dev/shm`, '/dev/shm'],
      ...mounts.map(({ at, from }, index): Option =>
        from === undefined ? ['bind', files + at, at] : ['ro-bind-try', sourceOf(index), at],
      ),
      // Through /proc a process could restore its priority and its place in the OOM killer's order. /dev has no size limit.
      ['remount-ro', '/proc'],
      ['remount-ro', '/dev'],
    ],
    folder: '/',
  }
  return { outer, inner }
}
