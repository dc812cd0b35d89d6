/** Keeps what a person types into a proposal, because they look things up, open their key or reload while writing. */
import { useEffect, useRef, useState } from 'preact/hooks'
import { isRestrictedBy } from '../../core/approval/index.js'
import { readRestrictions } from '../../client/changes/index.js'
import { sha256OfText } from '../../core/signing/index.js'
import { useSigner } from '../keys/signer.js'
import { useLogin } from '../login/login.js'
import { nodeClient } from '../node-client.js'
import { useSettled } from '../settled.js'
import { useHidings, useLive } from '../store.js'
import type { ValueEdit } from './edits.js'
import {
  forgetDraft,
  rememberDraft,
  rememberedDraft,
  storedDraft,
  storeDraft,
} from './kept-drafts.js'
import type { ChangeDraft } from './prepare.js'
import { restored, storable, withoutSealed, type StoredDraft } from './stored-draft.js'

/** Only the fields that the person has touched. The others follow what the form begins with. */
export type Typed = Partial<ChangeDraft>

/** Returns who is at the page, the least known first. The last takes over what was typed before the login or without a key. */
export function useDraftOwners(): readonly string[] {
  const clusterId = useLive(({ nodeState }) => nodeState?.status.cluster.id) ?? ''
  const person = useSigner()?.person
  const { email } = useLogin()
  const owners = ['nobody', email && `login ${email}`, person && `person ${person}`]
  return owners.flatMap((owner) => (owner ? `${clusterId} ${owner}` : []))
}

interface Start {
  readonly owners: readonly string[]
  /** Tells this form from others. Only the first counts. */
  readonly name: string
  readonly edits: readonly ValueEdit[]
  /** All paths that the form begins with. */
  readonly paths: readonly string[]
}

interface KeptDraft {
  readonly typed: Typed
  readonly isRestored: boolean
  readonly whyNotStored: string | undefined
  readonly change: (more: Typed) => Typed
  /** Leaves the form as it is. */
  readonly forget: () => void
  readonly startOver: () => void
}

export function useDraft({ owners, name, edits, paths }: Start): KeptDraft {
  // A name may hold a title or a restricted path.
  const [addresses] = useState(() => owners.map((owner) => sha256OfText(`${owner} ${name}`)))
  const address = addresses.at(-1) ?? ''
  const [earlier] = useState(() => takeOver(addresses, edits))
  const [typed, setTyped] = useState<Typed>(earlier ?? {})
  const [isRestored, setRestored] = useState(earlier !== undefined)
  const [whyNotStored, setWhyNotStored] = useState<string>()
  const latest = useRef(typed)
  const checks = useSettled(readChecks, String(useHidings()))
  useEffect(() => {
    if (rememberedDraft(address) === undefined) return setWhyNotStored(undefined)
    if (checks.kind === 'failed') {
      storeDraft(address, undefined)
      return setWhyNotStored('the node has not said what is restricted')
    }
    if (checks.kind === 'waiting') return
    const { restrictions, addsSecret } = checks.value
    const all = [...paths, ...(typed.edits ?? []).map(({ path }) => path)]
    const isRestricted = all.some((path) => isRestrictedBy(restrictions, path))
    const isTaken = storeDraft(
      address,
      isRestricted ? undefined : storable(typed, edits, addsSecret),
    )
    if (isRestricted) setWhyNotStored('it has restricted values')
    else setWhyNotStored(isTaken ? undefined : 'this browser does not store it')
  }, [typed, checks])
  const show = (next: Typed): Typed => {
    latest.current = next
    setTyped(next)
    return next
  }
  return {
    typed,
    isRestored,
    whyNotStored,
    change(more) {
      const next = { ...latest.current, ...more }
      rememberDraft(address, withoutSealed(next))
      return show(next)
    },
    forget: () => forgetDraft(address),
    startOver() {
      forgetDraft(address)
      setRestored(false)
      show({})
    },
  }
}

/** Moves the draft to the last address. One at an earlier address is the newer, or it would have moved already. */
function takeOver(addresses: readonly string[], edits: readonly ValueEdit[]): Typed | undefined {
  const own = addresses.at(-1) ?? ''
  for (const address of addresses) {
    const stored = storedDraft(address) as StoredDraft | undefined
    const typed =
      (rememberedDraft(address) as Typed | undefined) ?? (stored && restored(stored, edits))
    if (!typed) continue
    if (address !== own) forgetDraft(address)
    rememberDraft(own, typed)
    return typed
  }
  return undefined
}

/** That a cluster is private restricts nothing among its members. Otherwise no new cluster would keep a draft. */
async function readChecks() {
  const [lists, { addsSecret }] = await Promise.all([
    readRestrictions(nodeClient),
    import('../../domain/risk/secrets.js'),
  ])
  return { restrictions: lists.filter(({ members }) => members !== true), addsSecret }
}
