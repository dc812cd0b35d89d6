import { adviceParts } from './advice-parts.js'
import { ChangeLink } from './change-link.js'

/** Shows a sentence of the product, with links in place of commands. It is not for what users wrote, nor for what they sign. */
export function Advice({ of }: { readonly of: string }) {
  return adviceParts(of).map((part) => {
    if (typeof part === 'string') return part
    if ('change' in part) return <ChangeLink id={part.change} />
    return 'href' in part ? <a href={part.href}>{part.label}</a> : <code>{part.command}</code>
  })
}
