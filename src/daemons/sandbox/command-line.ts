/** The command line of a trial: the two layers of its profile, and between them the limits that the kernel enforces. */
import { isIP } from 'node:net'
import { toolPath } from '../own-tools.js'
import { driverSource } from './driver.js'
import type { Mount } from './files/layout.js'
import { isRoot, unusedId } from './files/names.js'
import type { SandboxAllowance } from './limits/allowance.js'
import { descriptors, optionsOf, outerPaths, trialProfile } from './profiles.js'

/** The programs that make a sandbox. */
export interface Tools {
  readonly bwrap: string
  /** The folders in which the outer shell finds the others. */
  readonly folders: readonly string[]
  /** What they need from outside of the system folders. */
  readonly installed: readonly string[]
}

const addressesMax = 256
const bytesPerInode = 4096
/** The kernel's limit lies above the watcher's, so that the watcher can name the reason. */
const spareThreads = 16

const words = (text: string): string[] => text.split(' ')

export function commandLineOf(
  tools: Tools,
  mounts: readonly Mount[],
  addresses: readonly string[],
  allowance: SandboxAllowance,
): string[] {
  const { outer, inner } = trialProfile(mounts, tools.installed)
  return [
    tools.bwrap,
    ...optionsOf(outer),
    toolPath('/bin/sh'),
    '-ec',
    outerScriptOf(addresses, allowance),
    'countersign-trial',
    ...restraintsOf(allowance),
    tools.bwrap,
    ...optionsOf(inner),
    process.execPath,
    ...words('--v8-pool-size=1 --max-semi-space-size=1 -e'),
    driverSource,
  ]
}

/** This shell is process 1. It ends when the worker's end of `control` closes, and the kernel then ends all others. */
function outerScriptOf(addresses: readonly string[], { diskBytes }: SandboxAllowance): string {
  const { control, info, usersMapped, filter } = descriptors
  const added = addresses
    .filter((one) => isIP(one) !== 0 && /^[\da-f.:]+$/i.test(one))
    .slice(0, addressesMax)
  return `
    exec ${info}>&- ${usersMapped}>&- ${filter}<&0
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
    { echo 1000 > /proc/self/oom_score_adj && "$@" <&${filter} ${filter}<${outerPaths.filter} || true; kill $$; } ${control}>&- &
    read -r closed <&${control}`
}

function restraintsOf({ cores, threads, isIdle }: SandboxAllowance): string[] {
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
