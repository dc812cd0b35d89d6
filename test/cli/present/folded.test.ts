// @integration
/** A review folds only what padding cannot abuse: old values that go, and settings that it has shown already. */
import t from 'tap'
import { fitsOneScreen } from '../../support/screen.js'
import { exampleTeam } from '../example-team.js'

const { cs, typed, carry, write } = await exampleTeam(t, { certifies: true })
const idOf = async (line: string): Promise<string> =>
  /change (\w{32})/.exec((await cs(line)).stdout)![1]!
const settings = (count: number): string[] =>
  Array.from({ length: count }, (_, at) => `NAME_${at}=v${at}`)
const customers = Array.from({ length: 2000 }, (_, at) => `c${at}`)
const flagFor = (customer: readonly string[]): string =>
  JSON.stringify({
    variants: { on: true, off: false },
    otherwise: 'off',
    rules: [{ match: { customer }, variant: 'on' }],
  })

await t.test('an old value that goes as a whole is counted, and a new one never', async (t) => {
  write('flag.json', flagFor(customers))
  const line = 'propose --set-file /prod/shop/flags/big=flag.json --title Big'
  t.match((await cs(`${line} --dry-run`)).stderr, '"c1999"')
  await carry(line)
  for (const edit of ['--set /prod/shop/flags/big=false', '--delete /prod/shop/flags/big']) {
    const id = await idOf(`propose ${edit} --title Off`)
    const whole = await cs(`show ${id} --verbose`)
    const { stderr } = await cs(`approve ${id} --as bob`)
    t.ok(fitsOneScreen(stderr.split('\n')), stderr.slice(0, 2000))
    t.match(stderr, /all 20\d\d lines of the old value go\. --verbose prints them/)
    t.match(whole.stdout, '"c1999"')
  }
  write('flag.json', flagFor(customers.filter((_, at) => at < 10 || at > 1500)))
  t.match((await cs(`${line} --dry-run`)).stderr, /- +"c777"/, 'a part that goes is printed')
})

await t.test('settings that stand above are named, and all others are printed', async (t) => {
  write('eu.env', settings(30).join('\n'))
  write('prod.env', [...settings(30).with(17, 'NAME_17=other'), 'EXTRA=1'].join('\n'))
  const first = await idOf('import eu.env --below /prod/eu/')
  const second = await idOf('import prod.env --below /prod/till/')
  await cs(`comment ${second} Why? --path /prod/till/NAME_3 --as carol`)
  const printed = async (more: string): Promise<string[]> => {
    const { stderr } = await typed(`approve ${first} ${second} --as bob${more}`, ['n'])
    return stderr.split(`Change ${second}`)
  }
  const [above = '', below = ''] = await printed('')
  t.same(above.match(/(?<=\+ )\w+=.*/g), settings(30))
  t.same(below.match(/(?<=\+ )\w+=.*/g), ['NAME_3=v3', 'NAME_17=other', 'EXTRA=1'])
  t.match(below, /28 more are new, .* as in \/prod\/eu\/ above .*: NAME_0, NAME_1, .*NAME_29/)
  t.equal((await printed(' --verbose'))[1]?.match(/\+ \w+=/g)?.length, 31)
})

await t.test('padding does not push a weakening off the screen', async (t) => {
  write('padding.env', settings(150).join('\n'))
  const weak = await idOf('allow any --by operators --set /prod/a=1..9')
  const padding = await idOf('import padding.env --below /prod/pad/')
  const lines = (await typed(`approve ${weak} ${padding} --as bob`, ['n'])).stderr.split('\n')
  t.equal(lines.filter((line) => /\+ NAME_/.test(line)).length, 150)
  t.match(
    lines.slice(-12).join('\n'),
    /In short.*\n.*\n {2}! weakens Standing approval any.*\n.*150 paths/,
  )
})
