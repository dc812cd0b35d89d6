const nextSort = { name: 'lag', lag: 'role', role: 'name' } as const
export type Sort = keyof typeof nextSort

export interface TopView {
  readonly sort: Sort
  /** Show only nodes and changes that contain this text. */
  readonly filter: string
  readonly isTyping: boolean
  /** The selected change's id, or null for the first change. */
  readonly selected: string | null
  /** The lines of the opened change, or null for the cluster overview. */
  readonly page: readonly string[] | null
  /** The number of page lines scrolled off the top. */
  readonly scrolled: number
}

export const firstView: TopView = {
  sort: 'name',
  filter: '',
  isTyping: false,
  selected: null,
  page: null,
  scrolled: 0,
}

export interface Key {
  /** The key's name in `node:readline`. */
  readonly name: string
  /** The character that the key types. Empty for a non-printing key. */
  readonly text: string
}

export interface KeyResult {
  readonly view: TopView
  readonly action?: 'quit' | 'open'
}

/** `ids` are the changes on the screen, and `pageRows` is the height of a page. */
export function press(
  view: TopView,
  { name, text }: Key,
  on: { readonly ids: readonly string[]; readonly pageRows: number },
): KeyResult {
  if (view.isTyping) return { view: editFilter(view, { name, text }) }
  if (view.page !== null) return { view: scrollPage(view, view.page, name, on.pageRows) }
  switch (name) {
    case 'q':
      return { view, action: 'quit' }
    case 's':
      return { view: { ...view, sort: nextSort[view.sort] } }
    case 'escape':
      return { view: { ...view, filter: '' } }
    case 'up':
      return { view: { ...view, selected: neighbour(on.ids, view.selected, -1) } }
    case 'down':
      return { view: { ...view, selected: neighbour(on.ids, view.selected, 1) } }
    case 'return':
      return on.ids.length === 0 ? { view } : { view, action: 'open' }
    default:
      return text === '/' ? { view: { ...view, isTyping: true } } : { view }
  }
}

function editFilter(view: TopView, { name, text }: Key): TopView {
  if (name === 'return') return { ...view, isTyping: false }
  if (name === 'escape') return { ...view, isTyping: false, filter: '' }
  if (name === 'backspace') return { ...view, filter: view.filter.slice(0, -1) }
  return { ...view, filter: view.filter + text }
}

function scrollPage(view: TopView, page: readonly string[], name: string, rows: number): TopView {
  const steps = { up: -1, down: 1, pageup: -rows, pagedown: rows, space: rows } as const
  if (Object.hasOwn(steps, name)) {
    const scrolled = view.scrolled + steps[name as keyof typeof steps]
    return { ...view, scrolled: Math.max(0, Math.min(scrolled, page.length - rows)) }
  }
  const isBack = ['escape', 'q', 'left', 'backspace', 'return'].includes(name)
  return isBack ? { ...view, page: null, scrolled: 0 } : view
}

function neighbour(ids: readonly string[], selected: string | null, step: number): string | null {
  const at = Math.max(0, selected === null ? 0 : ids.indexOf(selected))
  return ids[Math.max(0, Math.min(at + step, ids.length - 1))] ?? null
}
