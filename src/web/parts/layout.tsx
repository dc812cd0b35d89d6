import type { ComponentChildren } from 'preact'

/** `trail` holds the breadcrumb links, and `children` a line of facts under the title. */
export function PageHeader({
  title,
  trail,
  actions,
  children,
}: {
  readonly title: ComponentChildren
  readonly trail?: ComponentChildren
  readonly actions?: ComponentChildren
  readonly children?: ComponentChildren
}) {
  return (
    <header class="page-header">
      {trail !== undefined && <p class="trail">{trail}</p>}
      <h1>{title}</h1>
      {actions !== undefined && <div class="buttons">{actions}</div>}
      {children !== undefined && <div class="byline">{children}</div>}
    </header>
  )
}

export function Panel({
  title,
  count,
  actions,
  class: more = '',
  children,
}: {
  readonly title: string
  readonly count?: number | undefined
  readonly actions?: ComponentChildren
  readonly class?: string
  readonly children: ComponentChildren
}) {
  return (
    <section class={`panel ${more}`}>
      <header>
        <h2>
          {title} {count !== undefined && <span class="count">{count.toLocaleString('en')}</span>}
        </h2>
        {actions}
      </header>
      {children}
    </section>
  )
}

/** A panel that shows only its title and `gist` until it is opened. `isOpen` opens it, because it bears on a decision. */
export function Fold({
  title,
  gist,
  isOpen = false,
  class: more = '',
  children,
}: {
  readonly title: string
  readonly gist?: ComponentChildren
  readonly isOpen?: boolean
  readonly class?: string
  readonly children: ComponentChildren
}) {
  return (
    <details class={`panel fold ${more}`} open={isOpen}>
      <summary>
        <h2>{title}</h2> <span class="gist">{gist}</span>
      </summary>
      {children}
    </details>
  )
}

/** Without a tone a notice only informs. `warn` is for what is late or risky. Screen readers announce `bad` at once. */
export function Notice({
  tone,
  children,
}: {
  readonly tone?: 'good' | 'warn' | 'bad' | undefined
  readonly children: ComponentChildren
}) {
  return (
    <div class={`notice ${tone ?? ''}`} role={tone === 'bad' ? 'alert' : undefined}>
      {children}
    </div>
  )
}

/** Returns a form's submit handler, which keeps the browser from sending the form. */
export function submitTo(
  take: (given: FormData) => unknown,
): (event: SubmitEvent & { readonly currentTarget: HTMLFormElement }) => void {
  return (event) => {
    event.preventDefault()
    take(new FormData(event.currentTarget, event.submitter))
  }
}

export function Field({
  label,
  hint,
  problem,
  children,
}: {
  readonly label: string
  readonly hint?: ComponentChildren
  readonly problem?: string | null | undefined
  readonly children: ComponentChildren
}) {
  return (
    <div class="field">
      <label>
        <span>{label}</span>
        {children}
      </label>
      {problem != null && (
        <p class="problem" role="alert">
          {problem}
        </p>
      )}
      {problem == null && hint !== undefined && <p>{hint}</p>}
    </div>
  )
}
