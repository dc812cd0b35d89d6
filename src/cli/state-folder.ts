import path from 'node:path'
import type { Session } from './session.js'

/** Returns the folder for what this user's commands remember of the cluster, or undefined if the user has no home. */
export async function stateFolderOf(session: Session): Promise<string | undefined> {
  const { clusterId } = await session.cluster()
  const { XDG_STATE_HOME = '', HOME = '', LOCALAPPDATA = '' } = session.environment.variables
  const state = [XDG_STATE_HOME, path.join(HOME, '.local', 'state'), LOCALAPPDATA].find((one) =>
    path.isAbsolute(one),
  )
  return state === undefined ? undefined : path.join(state, 'countersign', clusterId)
}

export async function importsFolderOf(session: Session): Promise<string | undefined> {
  const folder = await stateFolderOf(session)
  return folder === undefined ? undefined : path.join(folder, 'imports')
}
