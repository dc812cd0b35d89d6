/**
 * Where unsent drafts wait. Memory has them while the page is open, and the tab's storage has what may outlast a reload.
 * This file imports nothing, because logging out needs it before any form is loaded.
 */

/** The number is that of the format, since a reload may bring a newer page. */
const item = 'countersign-drafts-1'

const inMemory = new Map<string, unknown>()

export const rememberedDraft = (address: string): unknown => inMemory.get(address)

export function rememberDraft(address: string, draft: unknown): void {
  inMemory.set(address, draft)
}

function storedDrafts(): Readonly<Record<string, unknown>> {
  const read = inStorage((storage) => JSON.parse(storage.getItem(item) ?? '{}') as unknown)
  return { ...(read as object | undefined) }
}

export const storedDraft = (address: string): unknown => storedDrafts()[address]

/** Returns false if the browser has refused it. An earlier draft is gone even then. */
export function storeDraft(address: string, draft: object | undefined): boolean {
  const write = (own: object | undefined): boolean | undefined =>
    inStorage((storage) => {
      const text = JSON.stringify({ ...storedDrafts(), [address]: own })
      if (text === '{}') storage.removeItem(item)
      else storage.setItem(item, text)
      return true
    })
  const isStored = write(draft) === true
  if (!isStored) write(undefined)
  return isStored
}

export function forgetDraft(address: string): void {
  inMemory.delete(address)
  storeDraft(address, undefined)
}

export function forgetDrafts(): void {
  inMemory.clear()
  inStorage((storage) => storage.removeItem(item))
}

/** The storage may be full or forbidden, and the form must work without it. */
function inStorage<T>(use: (storage: Storage) => T): T | undefined {
  try {
    return use(sessionStorage)
  } catch {
    return undefined
  }
}
