/** A minimal observable store. A component rerenders when the part that it selects changes. */
import { useEffect, useRef, useState } from 'preact/hooks'

export interface PageState<T> {
  readonly get: () => T
  readonly set: (next: T) => void
  /** A hook, so it can be called only inside a component. */
  readonly use: <S>(select: (value: T) => S) => S
}

export function createState<T>(first: T): PageState<T> {
  let value = first
  const listeners = new Set<() => void>()
  return {
    get: () => value,
    set(next) {
      value = next
      for (const listener of listeners) listener()
    },
    use(select) {
      const [, draw] = useState(0)
      const selected = select(value)
      const drawn = useRef({ select, selected })
      drawn.current = { select, selected }
      useEffect(() => {
        const look = (): void => {
          const { current } = drawn
          if (!Object.is(current.select(value), current.selected)) draw((count) => count + 1)
        }
        listeners.add(look)
        // The value may have changed since the render.
        look()
        return () => {
          listeners.delete(look)
        }
      }, [])
      return selected
    },
  }
}
