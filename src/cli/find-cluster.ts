/** Finds the folder of the cluster that a command is about (docs/reference/cli.md#finding-the-cluster). */
import { existsSync, lstatSync, statSync } from 'node:fs'
import path from 'node:path'
import type { CountersignError } from '../base/errors.js'
import { badInput, usage } from '../base/failures.js'
import type { CliEnvironment } from './environment.js'
import { clusterIdIn, hasCluster, knownClusters, type KnownCluster } from './known-clusters.js'
import type { SharedOptions } from './shared-options.js'
import { shellWord } from './terminal-text.js'

export type FoundBy =
  | '--dir'
  | '--cluster'
  | '$COUNTERSIGN_DIR'
  | '$COUNTERSIGN_CLUSTER'
  | 'this folder'
  | 'a parent folder'
  | 'your only cluster'

export interface FoundCluster {
  /** It may not exist yet. */
  readonly directory: string
  readonly by: FoundBy
  /** Its entry in the user's list. */
  readonly listed?: KnownCluster
  /** Why no cluster was chosen although there are some. It fails only a command that needs one. */
  readonly problem?: CountersignError
}

/**
 * `search`: look further if the working directory has no cluster. `named`: do not, because the command also works
 * without one, and then does something else. `new`: it creates a cluster folder, so $COUNTERSIGN_CLUSTER is not about it.
 */
export type FolderUse = 'search' | 'named' | 'new'

type Place = Pick<CliEnvironment, 'variables' | 'workingDirectory'>

const folderName = '.countersign'

/** Throws if a named cluster is not in the list: no other one may be used in its place. */
export function findCluster(
  place: Place,
  { dir, cluster }: Pick<SharedOptions, 'dir' | 'cluster'>,
  use: FolderUse,
): FoundCluster {
  const known = knownClusters(place)
  const at = (folder: string, by: FoundBy): FoundCluster => {
    const directory = path.resolve(place.workingDirectory, folder)
    const listed = known.find((each) => each.folder === directory)
    return { directory, by, ...(listed && { listed }) }
  }
  const { COUNTERSIGN_DIR: ownDir = '', COUNTERSIGN_CLUSTER: ownName = '' } = place.variables
  if (dir !== undefined) return at(dir, '--dir')
  if (cluster !== undefined)
    return at(
      folderNamed(known, cluster, () => usualFolder(place, known)),
      '--cluster',
    )
  if (ownDir !== '') return at(ownDir, '$COUNTERSIGN_DIR')
  if (ownName !== '' && use !== 'new')
    return at(folderNamed(known, ownName), '$COUNTERSIGN_CLUSTER')
  const here = at(folderName, 'this folder')
  if (use !== 'search' || existsSync(here.directory)) return here
  const above = folderAbove(place)
  if (above !== undefined) {
    return isOwn(above) ? at(above, 'a parent folder') : { ...here, problem: notOwn(above) }
  }
  const [only, ...others] = known
  if (only === undefined) return here
  return others.length === 0
    ? at(only.folder, 'your only cluster')
    : { ...here, problem: several(known) }
}

/**
 * `word` is a name in the list, or the start of a cluster's id. `usual` decides where the list has no folder of that
 * cluster, or several.
 */
function folderNamed(
  known: readonly KnownCluster[],
  word: string,
  usual?: () => string | undefined,
): string {
  const isId = /^[0-9a-f]{8,64}$/.test(word)
  const hasId = (folder: string): boolean => isId && clusterIdIn(folder)?.startsWith(word) === true
  const fitting = known.filter(({ name, folder }) => name === word || hasId(folder))
  const [only, ...others] = fitting
  if (only !== undefined && others.length === 0) return only.folder
  const folder = isId ? usual?.() : undefined
  if (folder !== undefined && hasId(folder)) {
    if (fitting.every((each) => clusterIdIn(each.folder) === clusterIdIn(folder))) return folder
  }
  if (only !== undefined) {
    throw badInput(
      `"${word}" fits several of your clusters: ${namesOf(fitting)}.`,
      'Give --cluster one of these names, or name the folder with --dir.',
    )
  }
  throw badInput(
    isId ? `You have no cluster with the id ${word}.` : `You have no cluster named "${word}".`,
    known.length === 0
      ? '`countersign join` and `countersign init` add a cluster to your list. For any other folder, use --dir.'
      : `Your clusters are ${namesOf(known)}.`,
  )
}

/** Returns the folder that a command without options would use. */
function usualFolder(place: Place, known: readonly KnownCluster[]): string | undefined {
  const { COUNTERSIGN_DIR: dir = '', COUNTERSIGN_CLUSTER: name = '' } = place.variables
  if (dir === '' && name !== '') return known.find((each) => each.name === name)?.folder
  return findCluster(place, {}, 'search').directory
}

/** Like git's ceiling, $COUNTERSIGN_CEILING keeps a script in a subfolder away from the cluster above it. */
function folderAbove({ workingDirectory, variables }: Place): string | undefined {
  const { COUNTERSIGN_CEILING: given = '' } = variables
  const ceiling = given === '' ? undefined : path.resolve(workingDirectory, given)
  if (workingDirectory === ceiling) return undefined
  for (let at = path.dirname(workingDirectory); ; at = path.dirname(at)) {
    if (at === ceiling) return undefined
    const folder = path.join(at, folderName)
    if (hasCluster(folder)) return folder
    if (at === path.dirname(at)) return undefined
  }
}

/**
 * Anyone who can write to a parent folder, such as /tmp, could otherwise make a person sign for another cluster, also
 * with a link to one of the person's own. Windows reports no owner, so no folder passes there.
 */
function isOwn(folder: string): boolean {
  return [lstatSync(folder), statSync(folder)].every(({ uid }) => uid === process.getuid?.())
}

function notOwn(folder: string): CountersignError {
  return badInput(
    `There are no cluster files here, and ${folder} is not known to be yours.`,
    `If you trust it, add --dir ${shellWord(folder)}, or set COUNTERSIGN_DIR to it.`,
  )
}

function several(known: readonly KnownCluster[]): CountersignError {
  return usage(
    `You have several clusters: ${namesOf(known)}.`,
    'Add `--cluster <name>`, or set COUNTERSIGN_CLUSTER.',
  )
}

const namesOf = (known: readonly KnownCluster[]): string => known.map(({ name }) => name).join(', ')
