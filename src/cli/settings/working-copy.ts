/** Opens what this machine knows about a copy of the files: its base, and the secrets in it. */
import { realpath } from 'node:fs/promises'
import { ignoreFailure } from '../../base/failures.js'
import {
  deriveTagKey,
  KnownSecrets,
  LocalState,
  type WorkingCopy,
} from '../../tasks/file-sync/index.js'
import { ciRunOf } from '../deployments/ci-run.js'
import { readIdentities } from '../sealing/identities.js'
import type { Session } from '../session.js'
import { importsFolderOf } from '../state-folder.js'
import { escapeLine } from '../terminal-text.js'
import { placingOf, type PlacingOptions } from './placing-options.js'

export async function openCopy(
  session: Session,
  place: string,
  options: PlacingOptions,
): Promise<WorkingCopy> {
  const { environment, output, resolve } = session
  const { clusterId } = await session.cluster()
  let isWarned = false
  const warn = (why: string): void => {
    if (isWarned) return
    isWarned = true
    output.warn(
      `the next import cannot tell your edits from the cluster's changes. Set XDG_STATE_HOME to a folder that you can write. (${escapeLine(why)})`,
    )
  }
  const state = await LocalState.open(await importsFolderOf(session), warn, session.isDryRun)
  const files = options.identity?.map((file) => readIdentities(session, file))
  const secrets = new KnownSecrets(state, {
    identity: files && (await Promise.all(files)).join('\n'),
    async tagKey() {
      const own = await session.signer().catch(ignoreFailure)
      return own && deriveTagKey(own.signer, clusterId)
    },
  })
  // A job's folder holds any branch in turn, and the next job may run on another machine.
  const { variables } = environment
  const isJob = variables['CI'] === 'true' || ciRunOf(variables).started !== undefined
  const hasBase = place !== '-' && !isJob
  const real = hasBase ? await realpath(resolve(place)).catch(() => undefined) : undefined
  return { clusterId, below: placingOf(options).below, place: real, state, secrets }
}
