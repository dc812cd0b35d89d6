import type { ComponentChildren } from 'preact'
import { useEffect, useRef } from 'preact/hooks'

/** Shows `second` in place of a form, which keeps what was typed. The focus follows, in both directions. */
export function TwoSteps({
  second,
  children,
}: {
  readonly second: ComponentChildren
  readonly children: ComponentChildren
}) {
  const isSecond = second !== undefined
  const frame = useRef<HTMLDivElement>(null)
  const shown = useRef(isSecond)
  useEffect(() => {
    if (shown.current !== isSecond) frame.current?.focus()
    shown.current = isSecond
  }, [isSecond])
  return (
    <div ref={frame} class="two-steps" tabIndex={-1}>
      <div hidden={isSecond}>{children}</div>
      {second}
    </div>
  )
}
