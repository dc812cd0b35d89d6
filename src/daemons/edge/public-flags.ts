/** The flags that approved changes have marked as public, by prefix. Browsers get a staged change in its last stage. */
import { valueOf } from '../../client/api/index.js'
import { LiveConfig } from '../../client/library/config.js'
import { Values } from '../../client/replica/index.js'
import { everyMember, isAtOrBelow } from '../../core/approval/index.js'
import { flagsFolder, publicFlagsFolder } from '../../domain/flags/index.js'
import { layoutPathsOver } from '../../domain/formats/settings/tree.js'
import type { EntryView } from '../../domain/queries/index.js'
import { publicFlagsIn, type Flags } from '../ofrep/index.js'
import type { Replica } from './replica.js'

interface Known {
  readonly version: string
  readonly flags: ReturnType<typeof publicFlagsIn>
}

const whole = { limit: Number.MAX_SAFE_INTEGER }

export class PublicFlags {
  readonly #replica: Pick<Replica, 'view' | 'requireComplete'>
  readonly #onChange: (prefix: string) => void
  /** Anybody can make up a prefix, so only those with a public flag are kept. */
  readonly #known = new Map<string, Known>()

  /** `onChange` hears only of public flags, so that nobody learns when anything else changes. */
  constructor(
    replica: Pick<Replica, 'view' | 'requireComplete'>,
    onChange: (prefix: string) => void,
  ) {
    this.#replica = replica
    this.#onChange = onChange
  }

  /** A prefix that does not exist looks like one without public flags. Throws while the edge is not complete. */
  of(prefix: string): Flags {
    this.#replica.requireComplete()
    return this.refresh(prefix)
  }

  refresh(prefix: string): Flags {
    const { view } = this.#replica
    const known = this.#known.get(prefix)
    if (known === undefined && view.list(prefix + publicFlagsFolder, { limit: 1 }).length === 0)
      return noFlags
    const version = view.listVersion(prefix, undefined)
    if (known?.version === version) return known.flags
    const flags = publicFlagsOf(prefix, this.#entriesOf(prefix))
    this.#known.set(prefix, { version, flags })
    if (flags.content !== (known?.flags ?? noFlags).content) this.#onChange(prefix)
    return flags
  }

  #entriesOf(prefix: string): readonly EntryView[] {
    const { view } = this.#replica
    const { sees } = view.filterFor(everyMember)
    const [marks, flags] = [prefix + publicFlagsFolder, prefix + flagsFolder]
    const all = view.list(flags, whole)
    // Those who approve an open mark may not be allowed to read a restricted flag, and must not publish it.
    const restricted = all.filter(({ path }) => !sees(path)).map(({ path }) => path)
    const counts = ({ path }: EntryView): boolean =>
      !sees(path) || !restricted.some((one) => isAtOrBelow(one, flags + path.slice(marks.length)))
    const layouts = layoutPathsOver(prefix).flatMap((path) => view.get(path) ?? [])
    return [...layouts, ...all, ...view.list(marks, whole).filter(counts)]
  }
}

function publicFlagsOf(prefix: string, entries: readonly EntryView[]): Known['flags'] {
  const stored = entries.map(
    ({ path, content, modRevision: revision }) =>
      [path, { value: valueOf(content) ?? null, revision }] as const,
  )
  return publicFlagsIn(new LiveConfig(prefix, new Values(0, stored)))
}

const noFlags = publicFlagsOf('/', [])
