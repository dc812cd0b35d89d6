/** The flags that approved changes have marked as public, by prefix. Browsers get a staged change in its last stage. */
import { valueOf } from '../../client/api/index.js'
import { LiveConfig } from '../../client/library/config.js'
import { Values } from '../../client/replica/index.js'
import { everyMember, isAtOrBelow } from '../../core/approval/index.js'
import { flagFoldersOf, hasVariants, publicFlagsFolder } from '../../domain/flags/index.js'
import { isEmptyMapping, layoutPathsOver } from '../../domain/formats/settings/tree.js'
import { publicFlagsIn, type Flags } from '../ofrep/index.js'
import type { EdgeData } from './edge-data.js'

interface Known {
  readonly version: string
  readonly flags: ReturnType<typeof publicFlagsIn>
}

const whole = { limit: Number.MAX_SAFE_INTEGER }

export class PublicFlags {
  readonly #edgeData: Pick<EdgeData, 'view' | 'requireComplete'>
  readonly #onChange: (prefix: string) => void
  /** Anybody can make up a prefix, so only those with a public flag are kept. */
  readonly #known = new Map<string, Known>()

  /** `onChange` hears only of public flags, so that nobody learns when anything else changes. */
  constructor(
    edgeData: Pick<EdgeData, 'view' | 'requireComplete'>,
    onChange: (prefix: string) => void,
  ) {
    this.#edgeData = edgeData
    this.#onChange = onChange
  }

  /** A prefix that does not exist looks like one without public flags. Throws while the edge is not complete. */
  of(prefix: string): Flags {
    this.#edgeData.requireComplete()
    return this.refresh(prefix)
  }

  refresh(prefix: string): Flags {
    const { view } = this.#edgeData
    const known = this.#known.get(prefix)
    if (known === undefined && view.list(prefix + publicFlagsFolder, { limit: 1 }).length === 0)
      return noFlags
    const version = view.listVersion(prefix, undefined)
    if (known?.version === version) return known.flags
    const flags = this.#read(prefix)
    this.#known.set(prefix, { version, flags })
    if (flags.content !== (known?.flags ?? noFlags).content) this.#onChange(prefix)
    return flags
  }

  #read(prefix: string): Known['flags'] {
    const { view } = this.#edgeData
    const entries = [
      ...layoutPathsOver(prefix).flatMap((path) => view.get(path) ?? []),
      ...flagFoldersOf([prefix]).flatMap((folder) => view.list(folder, whole)),
    ]
    const stored = entries.map(
      ({ path, content, modRevision: revision }) =>
        [path, { value: valueOf(content) ?? null, revision }] as const,
    )
    const { sees } = view.filterFor(everyMember)
    const restricted = entries.map(({ path }) => path).filter((path) => !sees(path))
    return publicFlagsIn(new LiveConfig(prefix, new Values(0, stored)), (mark, { path, value }) => {
      // The mark of a plain folder would also publish all that is added to it later.
      const own = view.get(path)?.content
      const isFolder = own === undefined || isEmptyMapping(valueOf(own))
      if (isFolder && !hasVariants(value) && !isEmptyMapping(value)) return false
      // Those who approve an open mark may not be allowed to read a restricted flag, and must not publish it.
      return !sees(mark) || !restricted.some((one) => isAtOrBelow(one, path))
    })
  }
}

const noFlags = publicFlagsIn(new LiveConfig('/', new Values()), () => false)
