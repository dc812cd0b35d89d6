/** Renames and retires services, and checks the parts of either for those who approve them. */
export type { CopiedSecret } from './copy-settings.js'
export {
  renameService,
  type WantedKeys,
  type RenameRequest,
  type ProposedRename,
} from './rename-service.js'
export type { NewKeys } from './renaming.js'
export type { LifecycleDialog, PartsToConfirm } from './dialog.js'
export type { ContinuedRun } from './earlier-runs.js'
export type { ProposedParts } from './propose-parts.js'
export { retireService } from './retire-service.js'
