/** All attacks by name, in the order in which they run when none is named. */
import type { Attack } from '../attack.js'
import { copiedKey, otherKind, otherOrigin, replayedPasskey } from './authenticators.js'
import { damagedSnapshot } from './damaged-snapshot.js'
import { editedRecord } from './edited-record.js'
import { filteredExport } from './filtered-export.js'
import { forgedApproval } from './forged-approval.js'
import { loneLeader } from './lone-leader.js'
import { oldDisk } from './old-disk.js'
import { oldImage } from './old-image.js'
import { proofTricks } from './proof-tricks.js'
import { removedKey } from './removed-key.js'
import { replayedApproval } from './replayed-approval.js'
import { rewrittenHistory } from './rewritten-history.js'
import { splitView } from './split-view.js'
import { swappedDiff } from './swapped-diff.js'
import { twoFacedLeader } from './two-faced-leader.js'

const all: readonly Attack[] = [
  swappedDiff,
  replayedApproval,
  replayedPasskey,
  otherOrigin,
  copiedKey,
  otherKind,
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
