import type { ComponentChildren } from 'preact'
import { escapeLine } from '../../domain/wording/index.js'
import type { ValuesAnswer } from '../../server/api/status-port/index.js'
import { useAnswer, type Failure } from '../http.js'
import { Id, StateBadge } from '../parts/badge.js'
import { Age } from '../parts/time.js'
import { UserText } from '../parts/user-text.js'
import { linkTo } from '../routes.js'
import { serviceLink, useKnownServices } from '../services/links.js'
import { matchesSearch } from '../services/select.js'
import { useLive, type ListedChangeRow } from '../store.js'
import { useSearch, type SearchResult } from './search.js'
import { parseSearch } from './parse-search.js'

export interface FindChoice {
  readonly href: string
  readonly name: ComponentChildren
  readonly facts?: ComponentChildren
}

interface Choices {
  /** Only groups that have results. */
  readonly groups: readonly { readonly name: string; readonly choices: readonly FindChoice[] }[]
  /** True once later results cannot replace the first choice. */
  readonly isReady: boolean
  readonly status: string
  readonly failure: Failure | null
}

const changesMax = 7
const valuesMax = 4
const servicesMax = 3
/** Kept small, because every pause in typing starts a search. The list of changes searches further. */
const stepsMax = 10

const views = [
  ['Overview', ''],
  ['Changes', 'changes'],
  ['Services', 'services'],
  ['Values', 'values'],
  ['Deployments', 'deployments'],
  ['Incidents', 'incidents'],
  ['Audit', 'audit'],
  ['Nodes', 'nodes'],
  ['Your key', 'key'],
  ['Verify a receipt', 'verify'],
] as const

export function useChoices(text: string): Choices {
  const latest = useLive(({ nodeState }) => nodeState?.changes) ?? []
  const members = useLive(({ nodeState }) => nodeState?.status.cluster.members) ?? []
  const found = useSearch(text === '' ? null : { text, limit: changesMax, stepsMax })
  const { words, days, author } = parseSearch(text, Date.now())
  const isForValues = words.length > 0 && days === undefined && author === undefined
  const valuesQuery = new URLSearchParams({ q: words.join(' '), limit: String(valuesMax) })
  // A failure is ignored, so that changes are still found if this port does not serve values.
  const values = useAnswer<ValuesAnswer>(isForValues ? `/values?${valuesQuery.toString()}` : null)
  const services = useKnownServices()

  const places = [
    ...views.map(([name, view]) => ({ name, href: linkTo([view]) })),
    ...(text === '' ? [] : members.map(({ id }) => ({ name: id, href: linkTo(['nodes', id]) }))),
  ].filter(({ name }) => ` ${name.toLowerCase()}`.includes(` ${text.toLowerCase()}`))
  const goTo = { name: 'Go to', choices: places }
  if (text === '') {
    const recent = { name: 'Latest changes', choices: latest.slice(0, 3).map(changeChoice) }
    return { groups: [recent, goTo].filter(hasChoices), isReady: true, status: '', failure: null }
  }

  const rows = values.kind === 'ready' ? values.value.values : []
  const ofValues = { name: 'Values', choices: rows.map(valueChoice) }
  const ofChanges = { name: 'Changes', choices: found.changes.map(changeChoice) }
  const ofServices = {
    name: 'Services',
    choices: (services ?? [])
      .filter((service) => matchesSearch(service, text))
      .sort((a, b) => a.name.length - b.name.length)
      .slice(0, servicesMax)
      .map(({ name }) => ({ href: serviceLink(name), name: <UserText of={name} /> })),
  }
  const more = [
    { name: 'All matching changes', href: linkTo(['changes'], { q: text }) },
    ...(values.kind === 'ready' && values.value.next !== null
      ? [{ name: 'All matching values', href: linkTo(['values'], { q: words.join(' ') }) }]
      : []),
  ]
  const isAsking = services === undefined || (isForValues && values.kind === 'waiting')
  const hits = text.startsWith('/')
    ? [ofValues, ofChanges, ofServices]
    : [ofServices, ofChanges, ofValues]
  return {
    groups: [goTo, ...hits, { name: 'More', choices: more }].filter(hasChoices),
    isReady: found.isCurrent && (found.changes.length > 0 || !found.isRunning) && !isAsking,
    status: statusOf(found),
    failure: found.failure,
  }
}

const hasChoices = ({ choices }: Choices['groups'][number]): boolean => choices.length > 0

function statusOf({ changes, next, searched, isRunning, failure }: SearchResult): string {
  if (failure !== null) return ''
  if (isRunning) return 'Searching …'
  const count = `${changes.length} ${changes.length === 1 ? 'change' : 'changes'}`
  if (next === null) return changes.length === 0 ? 'No change matches.' : `${count} found.`
  if (changes.length >= changesMax) return `The latest ${count}. There may be more.`
  return `${count} among the latest ${searched.toLocaleString('en')}. Older ones were not searched.`
}

function changeChoice({
  changeId,
  title,
  state,
  end,
  author,
  openedAtMs,
}: ListedChangeRow): FindChoice {
  return {
    href: linkTo(['changes', changeId]),
    name: <UserText of={title} />,
    facts: (
      <>
        <StateBadge of={{ state, end }} /> <Id of={changeId} /> <span>{escapeLine(author)}</span>{' '}
        <Age ms={openedAtMs} />
      </>
    ),
  }
}

function valueChoice({ path, excerpt }: ValuesAnswer['values'][number]): FindChoice {
  return {
    href: linkTo(['value'], { path }),
    name: <code>{escapeLine(path)}</code>,
    facts: <code>{excerpt}</code>,
  }
}
