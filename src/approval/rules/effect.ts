/**
 * The effect of a change: every setting whose value, type, name or position may differ for readers afterwards
 * (docs/effects.md). It errs towards too much, and never lists the values under a prefix.
 *
 * A demand, such as a rule or a freeze, applies if the effect *reaches* one of its globs. A permission, such as a scope
 * or a grant, must *cover* the effect. Below feature level 15, the effect is the paths and nothing else.
 */
import { hasFeature } from '../bodies/features.js'
import { deploymentsPrefix } from '../deployment-path.js'
import type { Rule } from '../documents/types.js'
import { flattenGlobs, flattenPath, matchBeginning, type FlatGlob } from '../forms/flat-name.js'
import {
  globMatchesSegments,
  globsOverlap,
  isAtOrBelow,
  isSystemPath,
  parsedGlobs,
  splitPath,
  type ParsedGlob,
} from '../forms/path.js'
import type { NamedPolicy } from '../governed.js'
import { isLayoutPath } from '../layout-path.js'
import type { Glob, Path } from '../types.js'

export interface PoliciesAtLevel {
  readonly featureLevel: number
  policies(): Iterable<NamedPolicy>
}

interface Written {
  readonly path: Path
  readonly segments: readonly string[]
  /** Absent for documents and deployments, which are read by their exact path. */
  readonly setting?: Setting
}

interface Setting {
  readonly isLayout: boolean
  /** For a layout, these two are about its prefix. */
  readonly name: string
  readonly below: ParsedGlob
  hasMembers?: boolean
}

export class Effect {
  /** Set once an answer has depended on which paths have rules of their own, and so on every policy. */
  dependsOnAllPolicies = false
  readonly #written: readonly Written[]
  readonly #governed: PoliciesAtLevel
  readonly #hasMembers: (path: Path) => boolean

  /** `hasMembers` applies {@link mayHaveMembers} to a path's old and new content. It is asked only if that matters. */
  constructor(
    paths: readonly Path[],
    governed: PoliciesAtLevel = { featureLevel: 0, policies: () => [] },
    hasMembers: (path: Path) => boolean = () => false,
  ) {
    this.#written = paths.map(describeWrite)
    this.#governed = governed
    this.#hasMembers = hasMembers
  }

  reaches(globs: readonly Glob[]): boolean {
    return this.#written.some((written) => this.#reachesAny(written, globs))
  }

  /** Returns the written paths through which the change reaches these globs. */
  pathsReaching(globs: readonly Glob[]): readonly Path[] {
    return this.#written.filter((one) => this.#reachesAny(one, globs)).map(({ path }) => path)
  }

  /**
   * Returns the written paths that a permission for these globs does not cover: it does not match them, or they reach
   * a part of an ordinary rule that lies wholly outside it.
   */
  pathsOutside(permitted: readonly ParsedGlob[]): readonly Path[] {
    const rules = this.#ordinaryRules()
    const isOutside = (written: Written): boolean =>
      !permitted.some((glob) => globMatchesSegments(glob, written.segments)) ||
      rules.some(({ paths }) =>
        parsedGlobs(paths).some(
          (glob, at) =>
            this.#reaches(written, glob, flattenGlobs(paths)[at]) &&
            !permitted.some((one) => globsOverlap(one, glob)),
        ),
      )
    return this.#written.filter(isOutside).map(({ path }) => path)
  }

  #reachesAny(written: Written, globs: readonly Glob[]): boolean {
    const flat = flattenGlobs(globs)
    return parsedGlobs(globs).some((glob, at) => this.#reaches(written, glob, flat[at]))
  }

  #reaches({ path, segments, setting }: Written, glob: ParsedGlob, flat?: FlatGlob): boolean {
    if (globMatchesSegments(glob, segments)) return true
    if (!setting || !flat || !hasFeature(this.#governed, 'effects')) return false
    const { name, below, isLayout } = setting
    const start = flat.whole[0] ?? ''
    if (!name.startsWith(start) && !start.startsWith(name)) return false
    const matched = matchBeginning(flat.whole, name)
    if (matched >= 0 && matched >= this.#ownNameLength(path)) return true
    if (isLayout) return globsOverlap(glob, below)
    setting.hasMembers ??= this.#hasMembers(path)
    if (!setting.hasMembers) return false
    return (
      globsOverlap(glob, below) ||
      flat.beginnings.some((beginning) => matchBeginning(beginning, name) === name.length)
    )
  }

  /**
   * Returns how much of the path's flat name a rule with `propose` spells out. A glob that names less has no claim to
   * it. So a rule of its own makes `/prod/shop-admin/` independent of `/prod/shop/**`.
   */
  #ownNameLength(path: Path): number {
    this.dependsOnAllPolicies = true
    let longest = 0
    for (const { paths, propose } of this.#ordinaryRules()) {
      for (const glob of propose === undefined ? [] : paths) {
        const own = glob.endsWith('/**') ? glob.slice(0, -3) : glob
        if (own !== '' && isAtOrBelow(path, own)) {
          longest = Math.max(longest, flattenPath(own).length)
        }
      }
    }
    return longest
  }

  #ordinaryRules(): readonly Rule[] {
    return [...this.#governed.policies()].flatMap(({ document }) =>
      document.rules.filter(({ kind = 'ordinary' }) => kind === 'ordinary'),
    )
  }
}

function describeWrite(path: Path): Written {
  const segments = splitPath(path)
  if (isSystemPath(path) || path.startsWith(deploymentsPrefix)) return { path, segments }
  const isLayout = isLayoutPath(path)
  const top = isLayout ? segments.slice(0, -1) : segments
  const name = top.length === 0 ? '' : flattenPath(`/${top.join('/')}`)
  const literals = top.map((text) => ({ kind: 'literal', text }) as const)
  return { path, segments, setting: { isLayout, name, below: [...literals, { kind: 'deep' }] } }
}

/**
 * Takes an op or the content of a path. Readers get the members of a mapping or a list as settings of their own, and a
 * sealed value may have some.
 */
export function mayHaveMembers(content: object | undefined): boolean {
  if (content === undefined) return false
  if ('value' in content) return typeof content.value === 'object' && content.value !== null
  return 'sealed' in content || 'ciphertext' in content
}
