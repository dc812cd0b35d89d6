/** The example team with a shop's settings. Alice and Carol are developers, and Carol is on call. */
import type { Test } from 'tap'
import { exampleTeam } from '../example-team.js'

export async function shopTeam(t: Test) {
  const team = await exampleTeam(t, { certifies: true })
  const { cs, carry, client } = team
  await carry('person groups alice carol --create developers')
  await carry('person groups carol --create oncall')
  const settings =
    'new_checkout=true replicas=4 log_level=info region=eu db_host=db.eu.internal POOL="10" CACHE="true" share=0.5'
  await carry(
    'propose --title Shop',
    ...settings.split(' ').flatMap((one) => ['--set', `/prod/shop/${one}`]),
  )
  await team.pass(20 * 60_000)

  const json = async (line: string, ...words: string[]) => (await cs(line, ...words, '--json')).json
  /** Returns all that the command prints. */
  async function said(line: string, ...words: string[]): Promise<string> {
    const { stdout, stderr } = await cs(line, ...words)
    return stderr + stdout
  }
  async function valueOf(name: string): Promise<unknown> {
    const { content } = (await client.get(`/prod/shop/${name}`)).value
    return 'value' in content ? content.value : undefined
  }
  return { ...team, json, said, valueOf }
}
