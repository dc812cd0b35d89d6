/** The form for a new flag, which starts off. */
import { useState } from 'preact/hooks'
import { isPath, isSystemPath } from '../../core/approval/index.js'
import { badInput } from '../../base/failures.js'
import { readCurrent, readStoredFlag } from '../../client/api/in-browser.js'
import { planSwitches, readChoosers, usualPercents } from '../../client/changes/index.js'
import type { Json } from '../../core/signing/index.js'
import { flagInValue, flagsFolder, killVariantOf } from '../../domain/flags/index.js'
import { valueIn } from '../../domain/differences/index.js'
import type { FlagsAnswer } from '../../server/api/status-port/index.js'
import { useAnswer } from '../http.js'
import { useSigner } from '../keys/signer.js'
import { nodeClient } from '../node-client.js'
import { FailureNote } from '../parts/answered.js'
import { Field, PageHeader, submitTo } from '../parts/layout.js'
import { TwoSteps } from '../parts/two-steps.js'
import { linkTo, type Query } from '../routes.js'
import { useAttempt, useSettled } from '../settled.js'
import { NewFlagProposals, type FlagPlan } from './new-flag-proposals.js'

export function NewFlag({ query }: { readonly query: Query }) {
  const [name, setName] = useState(query['name'] ?? '')
  const [folder, setFolder] = useState(query['folder'] ?? '')
  const [hasSwitches, setHasSwitches] = useState(true)
  const [chooser, setChooser] = useState('')
  const [plan, setPlan] = useState<FlagPlan>()
  const { attempt, failure } = useAttempt()
  const list = useAnswer<FlagsAnswer>('/flags')
  const folders = list.kind === 'ready' ? list.value.folders : []
  const proposal = plan && <NewFlagProposals plan={plan} back={() => setPlan(undefined)} />
  const submit = (): void =>
    attempt(async () => {
      const path = await findFreePath(folder.trim(), name.trim())
      const value = await firstValueLike(query['like'])
      if (hasSwitches && chooser === '') throw badInput('Choose who may use its switches.')
      const flag = hasSwitches ? flagInValue(path, value) : undefined
      const switches = flag ? await planSwitches(nodeClient, [flag], [chooser]) : []
      setPlan({ write: { path, value, seenRevision: 0 }, switches })
    })
  return (
    <>
      <PageHeader title="New flag" trail={<a href={linkTo(['flags'])}>Flags</a>} />
      <TwoSteps second={proposal}>
        <form class="panel stack flag-form" onSubmit={submitTo(submit)}>
          <Field label="Name" hint="Programs ask for the flag by this name.">
            <input
              placeholder="new-checkout"
              autocapitalize="off"
              spellcheck={false}
              value={name}
              onInput={({ currentTarget }) => setName(currentTarget.value)}
            />
          </Field>
          <Field
            label="Environment and service"
            hint="The folder of the service's settings. Begin with staging if you have one, and add the flag to production from the list."
          >
            <input
              list="flag-folders"
              placeholder={folders[0] ?? '/staging/shop/'}
              autocapitalize="off"
              spellcheck={false}
              value={folder}
              onInput={({ currentTarget }) => setFolder(currentTarget.value)}
            />
          </Field>
          <datalist id="flag-folders">
            {folders.map((one) => (
              <option key={one} value={one} />
            ))}
          </datalist>
          <label class="choice">
            <input
              type="checkbox"
              checked={hasSwitches}
              onChange={() => setHasSwitches(!hasSwitches)}
            />{' '}
            With steps and a kill switch{' '}
            <span class="quiet">
              so that one person can set {usualPercents.join(', ')} %, or turn it off
            </span>
          </label>
          {hasSwitches && <ChooserField {...{ chooser, setChooser }} />}
          {failure !== null && <FailureNote failure={failure} />}
          <p>
            <button type="submit" class="first">
              Continue
            </button>
          </p>
        </form>
      </TwoSteps>
    </>
  )
}

function ChooserField({
  chooser,
  setChooser,
}: {
  readonly chooser: string
  readonly setChooser: (chooser: string) => void
}) {
  const found = useSettled(() => readChoosers(nodeClient), useSigner()?.keyId ?? '')
  const { groups = [], people = [] } = found.kind === 'ready' ? found.value : {}
  return (
    <Field label="Who may use them">
      <select value={chooser} onChange={({ currentTarget }) => setChooser(currentTarget.value)}>
        <option value="">Choose …</option>
        {groups.map((group) => (
          <option key={`group:${group}`} value={`group:${group}`}>
            Any member of {group}
          </option>
        ))}
        {people
          .filter(({ kind }) => kind !== 'service')
          .map(({ id }) => (
            <option key={`person:${id}`} value={`person:${id}`}>
              {id}
            </option>
          ))}
      </select>
    </Field>
  )
}

/** A program expects the same kind of value in every environment. The rules of another one are not taken over. */
async function firstValueLike(other: string | undefined): Promise<Json> {
  if (other === undefined) return false
  const flag = (await readStoredFlag(nodeClient, other))?.flag
  if (flag === undefined) return valueIn((await nodeClient.get(other)).value.content) ?? false
  const { variants } = flag
  const isOnOff = Object.values(variants).every((value) => typeof value === 'boolean')
  return isOnOff ? false : { variants, otherwise: killVariantOf(flag) }
}

async function findFreePath(folder: string, name: string): Promise<string> {
  if (!isPath(`/${name}`)) throw badInput('A name has letters, digits and . _ - but no spaces.')
  const path = `${folder.replace(/\/?$/, '/')}${flagsFolder}${name}`
  if (folder === '' || !isPath(path) || isSystemPath(path))
    throw badInput("Choose the folder of a service's settings, such as /staging/shop/.")
  const [{ entries }, { value: inner }] = await Promise.all([
    readCurrent(nodeClient, [path]),
    nodeClient.list(`${path}/`, { limit: 1 }),
  ])
  if (entries.has(path) || inner.length > 0) throw badInput('This service has such a flag already.')
  return path
}
