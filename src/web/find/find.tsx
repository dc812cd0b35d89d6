/**
 * The page's search, opened with Ctrl-K or `/` on any view. It is a combobox in a dialog, following the ARIA practices.
 */
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { FailureNote } from '../parts/answered.js'
import { useChoices, type FindChoice } from './choices.js'
import { Lens, typingMs } from './search-field.js'
import { typedLengthMax } from './search.js'

const isApple = /Mac|iPhone|iPad/.test(navigator.userAgent)

export function Find() {
  // A dialog reports its closing later, maybe after the next shortcut. So each opening gets a dialog of its own.
  const [opening, setOpening] = useState<symbol | null>(null)
  const close = (): void => setOpening((latest) => (latest === opening ? null : latest))
  useLayoutEffect(() => {
    const open = (event: KeyboardEvent): void => {
      if (!isShortcut(event)) return
      event.preventDefault()
      // Navigating away while another dialog is open would discard what is typed there.
      if (document.querySelector('dialog[open]') === null) setOpening(Symbol())
    }
    addEventListener('keydown', open)
    return () => removeEventListener('keydown', open)
  }, [])
  return (
    <div class="find">
      <button
        type="button"
        aria-haspopup="dialog"
        aria-keyshortcuts="Control+K Meta+K"
        onClick={() => setOpening(Symbol())}
      >
        <Lens />
        <span>Search</span>
        <kbd aria-hidden="true">{isApple ? '⌘ K' : 'Ctrl K'}</kbd>
      </button>
      {opening !== null && <FindDialog key={opening} onClose={close} />}
    </div>
  )
}

function isShortcut({ key, ctrlKey, metaKey, altKey, shiftKey, target }: KeyboardEvent): boolean {
  if (ctrlKey || metaKey) return key.toLowerCase() === 'k' && !altKey && !shiftKey
  return key === '/' && !(target instanceof Element && target.matches('input, textarea, select'))
}

function FindDialog({ onClose }: { readonly onClose: () => void }) {
  const dialog = useRef<HTMLDialogElement>(null)
  const [text, setText] = useState('')
  const [asked, setAsked] = useState('')
  /** The selected choice, identified by its link so that it survives new results. Null selects the first. */
  const [picked, pick] = useState<string | null>(null)
  const [isEntered, setEntered] = useState(false)
  const { groups, isReady, status, failure } = useChoices(asked)
  const choices = groups.flatMap((group) => group.choices)
  const at = Math.max(
    0,
    choices.findIndex(({ href }) => href === picked),
  )
  const idOf = (choice: FindChoice | undefined) => choice && `find-${choices.indexOf(choice)}`
  const close = (): void => {
    dialog.current?.close()
    onClose()
  }
  const go = ({ href }: FindChoice): void => {
    close()
    location.hash = href
  }

  useLayoutEffect(() => dialog.current?.showModal(), [])
  useEffect(() => {
    const timer = setTimeout(() => setAsked(text.trim()), isEntered ? 0 : typingMs)
    return () => clearTimeout(timer)
  }, [text, isEntered])
  useEffect(() => {
    // Enter right after a paste must open the result for the pasted text, not an older one that is still shown.
    const isAnswered = picked !== null || (asked === text.trim() && isReady)
    const choice = choices[at]
    if (isEntered && isAnswered && choice !== undefined) go(choice)
  })
  useEffect(() => {
    dialog.current?.querySelector('[aria-selected="true"]')?.scrollIntoView({ block: 'nearest' })
  }, [at])

  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.isComposing) return
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key]
    if (step !== undefined) pick(choices.at((at + step) % choices.length)?.href ?? null)
    else if (event.key === 'Enter') setEntered(true)
    else return
    event.preventDefault()
  }

  return (
    <dialog
      ref={dialog}
      class="find-dialog"
      aria-label="Search"
      onClose={onClose}
      onClick={({ target }) => target === dialog.current && close()}
    >
      <div class="find-field">
        <Lens />
        <input
          role="combobox"
          dir="auto"
          aria-label="Search"
          aria-expanded="true"
          aria-controls="find-choices"
          aria-autocomplete="list"
          aria-activedescendant={idOf(choices[at])}
          placeholder="Title, path, value, person or date"
          maxLength={typedLengthMax}
          spellcheck={false}
          autocomplete="off"
          onKeyDown={onKeyDown}
          onInput={({ currentTarget }) => {
            setText(currentTarget.value)
            pick(null)
            setEntered(false)
          }}
        />
      </div>
      {failure !== null && <FailureNote failure={failure} />}
      <div id="find-choices" role="listbox" aria-label="Results" aria-busy={!isReady}>
        {groups.map(({ name, choices: some }) => (
          <div key={name} role="group" aria-label={name}>
            <p aria-hidden="true">{name}</p>
            {some.map((choice) => (
              <a
                key={choice.href}
                id={idOf(choice)}
                role="option"
                href={choice.href}
                tabIndex={-1}
                aria-selected={choice === choices[at]}
                onPointerMove={() => pick(choice.href)}
                onClick={({ ctrlKey, metaKey }) => {
                  if (!ctrlKey && !metaKey) go(choice)
                }}
              >
                <span class="find-name">{choice.name}</span>
                {choice.facts !== undefined && <span class="find-facts">{choice.facts}</span>}
              </a>
            ))}
          </div>
        ))}
      </div>
      <div class="find-foot">
        <span role="status">{status}</span>
        <span aria-hidden="true">
          <kbd>↑</kbd> <kbd>↓</kbd> choose <kbd>Enter</kbd> open <kbd>Esc</kbd> close
        </span>
      </div>
    </dialog>
  )
}
