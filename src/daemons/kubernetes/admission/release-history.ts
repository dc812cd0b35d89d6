/** Reads a target's current and earlier releases from the verified copy. Each is validated once for each write. */
import type { Reader } from '../../../core/approval/index.js'
import { readRelease, releasePath, type Release } from '../../../domain/kubernetes/index.js'
import type { WrittenPath } from '../../../core/state-machine/index.js'
import type { Copy } from '../../edge/index.js'
import { admissionLimits } from './limits.js'

export interface Releases {
  /** Null if the target has no release. A value that is no release has a `fault`, and no objects. */
  readonly current: (Pick<Release, 'objects'> & { changeId: string; fault?: string }) | null
  /** The releases before it, the latest first. They include those that were rolled back. */
  readonly earlier: readonly Pick<Release, 'objects'>[]
}

type Content = WrittenPath['content']
type Read = Pick<Release, 'objects'> & { readonly fault?: string }

export class ReleaseHistory {
  readonly #byTarget = new Map<string, Releases>()
  readonly #byContent = new WeakMap<Content, Read>()

  /** Call this in the same event-loop iteration in which the view changes. */
  changed(): void {
    this.#byTarget.clear()
  }

  of(target: string, view: Copy['edgeData']['view'], replica: Reader | undefined): Releases {
    const known = this.#byTarget.get(target)
    if (known !== undefined) return known
    const path = releasePath(target)
    const entry = view.get(path, replica)
    const earlier = [...view.catchUp(0, path, replica)]
      .flatMap((batches) => batches.flatMap(({ written }) => written))
      .filter((one) => 'value' in one.content && one.modRevision !== entry?.modRevision)
      .slice(-admissionLimits.earlierReleasesMax)
      .map(({ content }) => this.#read(content, target))
      .reverse()
    const current = entry && { ...this.#read(entry.content, target), changeId: entry.changeId }
    const releases = { current: current ?? null, earlier }
    // A caller can invent any number of targets, so only those with a release are kept.
    if (current !== undefined || earlier.length > 0) this.#byTarget.set(target, releases)
    return releases
  }

  #read(content: Content, target: string): Read {
    let read = this.#byContent.get(content)
    if (read === undefined) {
      const found = 'value' in content ? readRelease(content.value, target) : null
      read =
        found?.kind === 'ok' ? found.release : { objects: {}, fault: found?.why ?? 'it is sealed' }
      this.#byContent.set(content, read)
    }
    return read
  }
}
