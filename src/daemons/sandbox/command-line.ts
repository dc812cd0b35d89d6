/**
 * The command line that makes a sandbox, with no option newer than bubblewrap 0.4.
 *
 * bubblewrap runs twice. The outer one makes the namespaces, in which a shell sets what bubblewrap has no option for.
 * The inner one drops all privileges, and shows the trial's files. Nothing outside of it runs any of those files.
 */
import { isIP } from 'node:net'
import { toolPath } from '../own-tools.js'
import type { Allowance } from './limits/allowance.js'
import { driverSource } from './driver.js'
import { systemFolders } from './files/installations.js'
import type { Mount } from './files/layout.js'
import { isRoot, sandboxUser, unusedId } from './files/names.js'

/** The programs that make a sandbox. */
export interface Tools {
  readonly bwrap: string
  /** The folders in which the outer shell finds the others. */
  readonly folders: readonly string[]
  /** What they need from outside of the system folders. */
  readonly installed: readonly string[]
}

export const descriptors = { control: 3, info: 4, usersMapped: 5 }
export const outerPaths = { files: '/.trial/files', filter: '/.trial/filter' }

const addressesMax = 256
const bytesPerInode = 4096
/** The kernel's limit lies above the watcher's, so that the watcher can name the reason. */
const spareThreads = 16

const words = (text: string): string[] => text.split(' ')
const sourceOf = (index: number): string => `/.trial/${index}`

export function commandLineOf(
  tools: Tools,
  mounts: readonly Mount[],
  addresses: readonly string[],
  allowance: Allowance,
): string[] {
  return [
    tools.bwrap,
    ...words(
      '--unshare-user --unshare-pid --unshare-net --unshare-ipc --unshare-uts --as-pid-1 --uid 0 --gid 0 --cap-add ALL',
    ),
    ...words(`--info-fd ${descriptors.info}`),
    ...(isRoot() ? words(`--userns-block-fd ${descriptors.usersMapped}`) : []),
    // bubblewrap makes parts of its own /proc read-only. The settings and the inner /proc need a whole one.
    ...words(
      `--proc /proc --dev /dev --dir /tmp --dir ${outerPaths.files} --bind /proc /.trial/proc`,
    ),
    ...[...systemFolders, '/etc/ld.so.cache', ...tools.installed].flatMap((file) => [
      '--dir',
      file.replace(/[^/]+$/, ''),
      '--ro-bind-try',
      file,
      file,
    ]),
    ...mounts.flatMap(({ from }, index) =>
      from === undefined ? [] : ['--ro-bind-try', from, sourceOf(index)],
    ),
    ...words('--chdir /'),
    toolPath('/bin/sh'),
    '-ec',
    outerScriptOf(addresses, allowance),
    'countersign-trial',
    ...restraintsOf(allowance),
    tools.bwrap,
    ...innerOptionsOf(mounts),
    process.execPath,
    ...words('--v8-pool-size=1 --max-semi-space-size=1 -e'),
    driverSource,
  ]
}

/** This shell is process 1. It ends when the worker's end of `control` closes, and the kernel then ends all others. */
function outerScriptOf(addresses: readonly string[], { diskBytes }: Allowance): string {
  const { control, info, usersMapped } = descriptors
  const added = addresses
    .filter((one) => isIP(one) !== 0 && /^[\da-f.:]+$/i.test(one))
    .slice(0, addressesMax)
  return `
    exec ${info}>&- ${usersMapped}>&- 6<&0
    mount -n -t tmpfs -o size=${diskBytes},nr_inodes=${Math.ceil(diskBytes / bytesPerInode)},mode=755,nosuid,nodev trial ${outerPaths.files}
    cd /.trial/proc/sys
    # The inner bubblewrap uses both, so the trial cannot make one in which it could mount.
    echo 2 > user/max_user_namespaces
    echo 0 > net/ipv4/ip_unprivileged_port_start
    echo 1 > net/ipv4/ip_nonlocal_bind
    # Not every machine has these.
    {
      echo 1 > net/ipv6/ip_nonlocal_bind
      echo ${Math.ceil(diskBytes / 4096)} > kernel/shmall
      echo 1 > kernel/shm_rmid_forced
      echo 32000 64000 500 1024 > kernel/sem
      echo 16 > user/max_inotify_instances
      ${added.length === 0 ? '' : `printf 'address add %s dev lo\\n' ${added.join(' ')} | ip -force -batch -`}
    } 2>/dev/null || true
    cd /
    echo >&${control}
    read -r filled <&${control}
    trap exit TERM
    { echo 1000 > /proc/self/oom_score_adj && "$@" <&6 6<${outerPaths.filter} || true; kill $$; } ${control}>&- &
    while read -r signal ids <&${control}; do kill -s $signal $ids 2>/dev/null || true; done`
}

function restraintsOf({ cores, threads, isIdle }: Allowance): string[] {
  return [
    `prlimit --nproc=${threads + spareThreads} --core=0 --nice=0 --rtprio=0 --msgqueue=0`,
    // Root without capabilities would still own root's files.
    ...(isRoot()
      ? [`setpriv --reuid ${unusedId} --regid ${unusedId} --clear-groups --inh-caps=-all`]
      : []),
    `taskset -c ${cores.join(',')}`,
    'ionice -t -c 3',
    isIdle ? 'chrt --idle 0' : 'nice -n 10',
  ].flatMap(words)
}

function innerOptionsOf(mounts: readonly Mount[]): string[] {
  const { uid, gid } = sandboxUser()
  const { files } = outerPaths
  return [
    ...words(
      `--unshare-user --unshare-pid --unshare-cgroup-try --uid ${uid} --gid ${gid} --cap-drop ALL --new-session --seccomp 6`,
    ),
    ...words(`--bind ${files} / --proc /proc --dev /dev --bind ${files}/dev/shm /dev/shm`),
    ...mounts.flatMap(({ at, from }, index) =>
      from === undefined ? ['--bind', files + at, at] : ['--ro-bind-try', sourceOf(index), at],
    ),
    // Through /proc a process could restore its priority and its place in the OOM killer's order. /dev has no size limit.
    ...words('--remount-ro /proc --remount-ro /dev --chdir /'),
  ]
}
