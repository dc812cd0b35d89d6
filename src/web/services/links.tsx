/** Leads from a name or a path in another view to its service. */
import type { ComponentChildren } from 'preact'
import { useEffect } from 'preact/hooks'
import type { ServiceCell, ServiceList, ServiceRow } from '../../domain/queries/index.js'
import { fetchJson } from '../http.js'
import { useSigner } from '../keys/signer.js'
import { UserText } from '../parts/user-text.js'
import { linkTo, type QueryValues } from '../routes.js'
import { createState } from '../state.js'
import { takesFiles } from '../values/paste/paste-link.js'
import { holdsPath, readsPath } from './select.js'

export const serviceLink = (name: string, query?: QueryValues): string =>
  linkTo(['services', name], query)

/** Reports whether the view of services explains this reason of the cluster's verdict. */
export const isAboutReplicas = (reason: { readonly kind: string } | undefined): boolean =>
  ['reader-refusing', 'reader-behind', 'reader-stopped', 'reader-unrestored'].includes(
    reason?.kind ?? '',
  )

/** Names and folders rarely change, so all links share one answer for this long. */
const keptMs = 60_000
const linksMax = 3

const known = createState<readonly ServiceRow[] | undefined>(undefined)
let asked: { readonly atMs: number; readonly keyId: string | undefined } | undefined

/** Returns undefined until the node has answered. A failure only costs the links, so it counts as no services. */
export function useKnownServices(): readonly ServiceRow[] | undefined {
  const keyId = useSigner()?.keyId
  useEffect(() => {
    const own = { atMs: performance.now(), keyId }
    if (asked !== undefined && asked.keyId === keyId && own.atMs - asked.atMs < keptMs) return
    asked = own
    void fetchJson<ServiceList>('/services').then((answer) => {
      if (asked === own) known.set(answer.kind === 'ready' ? answer.value.services : [])
    })
  }, [keyId])
  return known.use((services) => services)
}

function useServicesWith(isWanted: (cell: ServiceCell) => boolean): readonly ServiceRow[] {
  return (useKnownServices() ?? []).filter(({ cells }) => cells.some(isWanted))
}

/** Turns its children into a link if exactly one service has this name or folder, so nothing moves when that is known. */
export function ToService({
  of,
  children,
}: {
  readonly of: { readonly record: string } | { readonly folder: string }
  readonly children: ComponentChildren
}) {
  const [only, other] = useServicesWith((cell) =>
    'record' in of ? cell.record === of.record : holdsPath(cell.folder, of.folder),
  )
  if (only === undefined || other !== undefined) return <>{children}</>
  return (
    <a class="to-service" href={serviceLink(only.name)} title="Open the service">
      {children}
    </a>
  )
}

export function EditLink({ service }: { readonly service: string }) {
  return (
    <a class="button" href={serviceLink(service, { show: 'values' })}>
      Edit values
    </a>
  )
}

/** Returns the name of a service whose table has the values of this folder. */
export function useOwnerOf(folder: string): string | undefined {
  return useServicesWith((cell) => takesFiles(cell.folder) && folder.startsWith(cell.folder))[0]
    ?.name
}

/** Names the services that read a path or folder, or the one that a document describes. */
export function ServicesOfPath({ path }: { readonly path: string }) {
  const record = /^\/sys\/(?:services|people)\/(.+)/.exec(path)?.[1]
  const found = useServicesWith((cell) =>
    record === undefined ? readsPath(cell, path) : cell.record === record,
  )
  if (found.length === 0) return null
  if (found.length > linksMax)
    return <a href={linkTo(['services'], { q: path })}>Read by {found.length} services</a>
  return found.map(({ name }) => (
    <a key={name} href={serviceLink(name)}>
      Service <UserText of={name} />
    </a>
  ))
}
