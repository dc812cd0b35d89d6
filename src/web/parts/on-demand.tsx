import type { ComponentType } from 'preact'
import { useLayoutEffect, useState } from 'preact/hooks'
import { Notice } from './layout.js'

/** Wraps a view whose code is loaded on first use, so that the first paint does not wait for it. */
export function onDemand<Props extends object>(
  load: () => Promise<ComponentType<Props>>,
): ComponentType<Props> {
  let View: ComponentType<Props> | undefined
  return function OnDemand(props: Props) {
    const [outcome, setOutcome] = useState<'loading' | 'loaded' | 'failed'>('loading')
    useLayoutEffect(() => {
      if (View !== undefined) return
      load().then(
        (loaded) => {
          View = loaded
          setOutcome('loaded')
        },
        () => setOutcome('failed'),
      )
    }, [])
    if (View !== undefined) return <View {...props} />
    if (outcome !== 'failed') return null
    return (
      <Notice tone="bad">
        This view could not be loaded. The node may be down, or was updated. Reload the page.
      </Notice>
    )
  }
}
