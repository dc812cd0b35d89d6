/** All nemeses, in the order in which they run by default. */
import type { Nemesis } from '../nemesis.js'
import { autopilot } from './autopilot.js'
import { expiredCertificate } from './certificates.js'
import { clockJump, clockReturn } from './clocks.js'
import { copiedFolder, imageBack } from './copies.js'
import { byteFlip } from './damage.js'
import { diskFull } from './disks.js'
import { membership } from './membership.js'
import { bridge, oneWay, partition, slowLink } from './network.js'
import { logDiskFull } from './outputs.js'
import { powerCut } from './power.js'
import { freeze, kill, killAll, rollingRestart } from './processes.js'
import { heavyReaders } from './readers.js'
import { unfitLeader } from './unfit.js'
import { mixedVersion } from './versions.js'

const all: readonly Nemesis[] = [
  kill,
  killAll,
  powerCut,
  freeze,
  rollingRestart,
  partition,
  oneWay,
  bridge,
  slowLink,
  unfitLeader,
  clockJump,
  diskFull,
  byteFlip,
  membership,
  autopilot,
  mixedVersion,
  clockReturn,
  imageBack,
  copiedFolder,
  logDiskFull,
  expiredCertificate,
  heavyReaders,
]

export const nemesisNames = all.map(({ name }) => name)
export const nemeses: ReadonlyMap<string, Nemesis> = new Map(all.map((each) => [each.name, each]))
