/** A replica with a local port says in its read mode which places reach its program without a restart or reload. */
import { placesOf, type FileInput, type ReadMode } from '../../core/approval/index.js'
import { flagsFolder, publicFlagsFolder } from './flag.js'

/** Released nodes find nothing to check in an optional input of an unknown form. */
const live = 'live'

/** Ends the form of an input that leaves out the flags. */
export const withoutFlags = '-without-flags'

export const flagFoldersOf = (prefixes: readonly string[]): readonly string[] =>
  prefixes.flatMap((prefix) => [prefix + flagsFolder, prefix + publicFlagsFolder])

export const liveInputsOf = (places: readonly string[]): readonly FileInput[] =>
  places.map((from) => ({ from, as: live, isOptional: true }))

export const isLiveInput = ({ as }: FileInput): boolean => as === live

export const livePlacesOf = (mode: ReadMode | undefined): readonly string[] =>
  (mode?.inputs ?? []).filter(isLiveInput).flatMap(placesOf)
