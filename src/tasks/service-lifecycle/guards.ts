/** Refuses a rename if extending the documents would not guard the new name as they guard the old one. */
import {
  globMatches,
  isWithin,
  parsedGlobs,
  pathOf,
  trialName,
  type Glob,
  type GovernedDocument,
  type Path,
  type Rule,
} from '../../core/approval/index.js'
import { badInput } from '../../base/failures.js'
import { valuesOf } from '../../client/changes/governed-documents.js'
import { overlapsFolder, type Holdings } from './holdings.js'
import type { SettingMove } from './moves.js'
import type { NewNames } from './new-names.js'

/** Returns each list of paths that the document guards. */
function guardedBy({ kind, value }: GovernedDocument): readonly (readonly Glob[])[] {
  if (value === 'deleted') return []
  if (kind === 'policy') return value.rules.map(({ paths }) => paths)
  if (kind === 'service') return [value.oneWay ?? []]
  return kind === 'readers' || kind === 'schema' || kind === 'freeze' ? [value.paths] : []
}

const covers = (globs: readonly Glob[], path: Path): boolean =>
  parsedGlobs(globs).some((glob) => globMatches(glob, path))

/** Paths that are made up from the globs stand for the settings that come later. */
function samplesIn(folder: string, globs: readonly Glob[]): readonly Path[] {
  const head = folder.split('/').slice(0, -1)
  return globs.map((glob) =>
    [...head, ...glob.split('/').slice(head.length)].join('/').replace(/\*+/g, 'SETTING'),
  )
}

/** Returns the paths that people can set at once, by a standing approval. */
export function switchesIn(documents: readonly GovernedDocument[]): readonly Path[] {
  return valuesOf(documents, 'standing').flatMap(({ choices = [] }) =>
    choices.flat().map(({ path }) => path),
  )
}

/** Returns a sentence for each document that guards something in the old folder, and not in the new one. */
export function findUnextended(
  { documents, sources, entries }: Holdings,
  { from, to, since }: Pick<SettingMove, 'from' | 'to' | 'since'>,
): readonly string[] {
  const settings = entries.flatMap(({ path }) => (path.startsWith(from) ? path : []))
  const moved = (path: Path): Path => to.slice(0, -1) + path.slice(from.length - 1)
  const lacksNewName = (document: GovernedDocument): boolean => {
    const isOlder = sources.some(
      ({ path, modRevision }) => path === pathOf(document) && modRevision < since,
    )
    // The new name gets a copy of the description when it is added.
    if (document.kind === 'service' && isOlder) return false
    // Release 0.4 gave the new name copies of the rules, in a policy of their own.
    const mayBeCopied = document.kind === 'service' || (document.kind === 'policy' && isOlder)
    const copies = documents
      .filter(({ kind }) => mayBeCopied && kind === document.kind)
      .flatMap(guardedBy)
    return guardedBy(document).some((globs) =>
      [...samplesIn(from, globs), ...settings]
        .filter((path) => covers(globs, path) && !covers(globs, moved(path)))
        .some((path) => !copies.some((copy) => covers(copy, moved(path)) && !covers(copy, path))),
    )
  }
  return documents
    .filter(lacksNewName)
    .map((one) => `${pathOf(one)} guards ${from}, but not ${to}.`)
}

/** Returns a sentence for each required check other than a trial. Its plan is a file that no rename can extend. */
export function checksToExtend({ documents }: Holdings, names: NewNames): readonly string[] {
  const rules = valuesOf(documents, 'policy').flatMap((policy) => policy.rules)
  const texts = [...names.folders].flatMap(([from, to]) =>
    rules
      .filter(({ paths }) => paths.some((glob) => overlapsFolder(glob, from)))
      .flatMap(({ checks = [] }) => checks.filter(({ name }) => name !== trialName))
      .map(
        ({ name }) =>
          `If the check ${name} reads ${from}, let it read ${to} too before the copy is approved.`,
      ),
  )
  return [...new Set(texts)]
}

function refuse(why: string, byHand: string): never {
  throw badInput(why, `${byHand}, and then run this again.`)
}

export function refuseLostProtection(
  { entries, documents, lowRisk }: Pick<Holdings, 'entries' | 'documents' | 'lowRisk'>,
  names: NewNames,
): void {
  const extended = (globs: readonly Glob[]): readonly Glob[] => globs.flatMap(names.both.glob)
  const moveOf = (path: Path): readonly [Path, Path] => [path, names.inGlob(path)]
  const known = [...names.ids.keys()]
    .flatMap((id) => [`/sys/people/${id}`, `/sys/services/${id}`])
    .concat(entries.map(({ path }) => path))
    .map(moveOf)
  const movesUnder = (globs: readonly Glob[]): typeof known =>
    [...names.folders.keys()]
      .flatMap((folder) => samplesIn(folder, globs))
      .map(moveOf)
      .concat(known)
  for (const document of documents) {
    for (const before of guardedBy(document)) {
      const after = extended(before)
      const lost = movesUnder(before).find(
        ([from, to]) => covers(before, from) && !covers(after, to),
      )
      if (lost === undefined) continue
      const why = `${pathOf(document)} covers ${lost[0]}, but would not cover ${lost[1]}.`
      refuse(why, 'Add the new name there')
    }
    refuseUnextendable(document, names)
  }
  const rules = valuesOf(documents, 'policy').flatMap((policy) => policy.rules)
  const ofKind = (kind: Rule['kind']) =>
    rules.flatMap((one) => (one.kind === kind ? one.paths : []))
  const easements = {
    'is a low-risk path': lowRisk,
    'is excepted from promotion': extended(rules.flatMap(({ promote }) => promote?.except ?? [])),
    'may hold a plain secret': extended(rules.flatMap(({ notSecret = [] }) => notSecret)),
    'has a rule for emergencies': extended(ofKind('emergency')),
    'has a rule for rollbacks': extended(ofKind('rollback')),
  }
  for (const [what, globs] of Object.entries(easements)) {
    const eased = movesUnder(globs).find(([from, to]) => covers(globs, to) && !covers(globs, from))
    if (eased) refuse(`Unlike ${eased[0]}, ${eased[1]} ${what}.`, 'Choose another name')
  }
  for (const rule of rules) refuseLostSwitch(rule, documents, names)
}

function refuseUnextendable(document: GovernedDocument, names: NewNames): void {
  const { kind, name, value } = document
  if (value === 'deleted') return
  const at = pathOf(document)
  for (const [from, to] of names.folders) {
    const isOwn = (glob: Glob): boolean => overlapsFolder(glob, from) && names.inGlob(glob) !== glob
    const namesFolder = ({ promote }: Rule): boolean =>
      promote !== undefined && [promote.from, promote.to].some((one) => one.startsWith(from))
    if (kind === 'policy' && value.rules.some(namesFolder)) {
      refuse(
        `A rule of ${at} promotes from or to ${from}, and can name only one folder there.`,
        'Keep its paths, give its `promote` the prefixes of the environments, such as /staging/ and /prod/',
      )
    }
    // Once people have rewritten such a freeze, it also stops kill switches.
    if (kind === 'freeze' && name.startsWith('detected-') && value.paths.some(isOwn))
      refuse(`${from} is frozen after an incident.`, `Wait for the end of ${at} or lift it`)
    const isStranger = kind === 'person' && ![...names.ids].flat().includes(name)
    if (isStranger && value.kind === 'service' && value.status !== 'removed')
      if (value.scope?.some((glob) => overlapsFolder(glob, to)))
        refuse(`${name} reads ${to}.`, 'Choose another name')
    if (kind !== 'schema') continue
    const isAbove = [...from.slice(0, -1).matchAll(/(?<=.)\//g)].some(({ index }) =>
      covers(value.paths, from.slice(0, index)),
    )
    const has = (key: string): boolean => JSON.stringify(value.schema).includes(`"${key}":`)
    if (isAbove && has(names.from) && !has(names.to))
      refuse(`${at} describes ${from} as part of a larger file.`, `Describe ${names.to} there too`)
  }
}

/** Choices hold only while every required trial has passed them, and the new name cannot try any before it has values. */
function refuseLostSwitch(
  { id, paths, checks = [] }: Rule,
  documents: readonly GovernedDocument[],
  names: NewNames,
): void {
  const trying = checks.flatMap(({ name, by }) => (name === trialName ? by : []))
  const prefixes = valuesOf(documents, 'person')
    .filter((person) => names.ids.has(person.id) && trying.includes(person.id))
    .flatMap(({ scope = [] }) => scope.map((glob) => glob.slice(0, -2)))
  for (const document of documents) {
    const chosen = switchesIn([document])
    if (!chosen.some((path) => isWithin(prefixes, path))) continue
    if (!chosen.some((path) => covers(paths, path))) continue
    refuse(
      `The rule ${id} requires a trial of the standing approval ${document.name}, which the new name cannot run before it has values.`,
      `If the service can do without it until you allow it for the new name, delete ${pathOf(document)}`,
    )
  }
}
