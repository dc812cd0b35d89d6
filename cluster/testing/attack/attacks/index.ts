/** All attacks, in the order in which they run by default. */
import type { Attack } from '../attack.js'
import {
  copiedKey,
  modifiedPage,
  otherKind,
  otherOrigin,
  replayedPasskey,
} from './authenticators.js'
import {
  forgedOrigin,
  forgottenRevocation,
  hurriedClock,
  inventedApprovers,
  swappedGenesis,
} from './captured-nodes.js'
import { coverUp } from './cover-up.js'
import { damagedSnapshot } from './damaged-snapshot.js'
import { gateStarter, otherArtifact, unapprovedImage } from './deployments.js'
import { editedRecord } from './edited-record.js'
import { filteredExport } from './filtered-export.js'
import { forgedApproval } from './forged-approval.js'
import { falseLogin } from './login.js'
import { loneLeader } from './lone-leader.js'
import {
  earlyActivation,
  falseEmergency,
  lowRisk,
  ownApproval,
  stalledRollout,
} from './lone-activation.js'
import { falseRollback, hiddenPlan, loneRollback } from './lone-rollback.js'
import { lyingNode } from './lying-node.js'
import { falseAlarm, falseDiagnosis, falseRisk } from './node-services.js'
import { blockedRemoval, foreignChange, reservedId } from './obstruction.js'
import { oldDisk } from './old-disk.js'
import { oldImage } from './old-image.js'
import { proofTricks } from './proof-tricks.js'
import { removedKey } from './removed-key.js'
import { replayedApproval } from './replayed-approval.js'
import { drillAsProduction, forgedRestore } from './restores.js'
import { rewrittenHistory } from './rewritten-history.js'
import { splitView } from './split-view.js'
import { swappedDiff } from './swapped-diff.js'
import { twoFacedLeader } from './two-faced-leader.js'
import { endlessChange, stretchedChoice, stretchedForm } from './standing.js'

const all: readonly Attack[] = [
  ownApproval,
  lowRisk,
  stretchedChoice,
  stretchedForm,
  endlessChange,
  falseEmergency,
  earlyActivation,
  stalledRollout,
  loneRollback,
  hiddenPlan,
  falseRollback,
  coverUp,
  falseLogin,
  foreignChange,
  reservedId,
  gateStarter,
  otherArtifact,
  swappedGenesis,
  forgedOrigin,
  lyingNode,
  blockedRemoval,
  inventedApprovers,
  forgottenRevocation,
  hurriedClock,
  forgedRestore,
  drillAsProduction,
  unapprovedImage,
  falseRisk,
  falseAlarm,
  falseDiagnosis,
  swappedDiff,
  replayedApproval,
  replayedPasskey,
  otherOrigin,
  copiedKey,
  otherKind,
  modifiedPage,
  loneLeader,
  splitView,
  rewrittenHistory,
  filteredExport,
  proofTricks,
  forgedApproval,
  editedRecord,
  damagedSnapshot,
  oldDisk,
  oldImage,
  twoFacedLeader,
  removedKey,
]

export const attacks: ReadonlyMap<string, Attack> = new Map(all.map((each) => [each.name, each]))
