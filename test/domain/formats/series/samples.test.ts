/** Measurements as monitoring systems and spreadsheets save them. */
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import fc from 'fast-check'
import t from 'tap'
import { readSamples as readBlameSamples } from '../../../../src/cli/incidents/blame-input.js'
import { readSamples, readSeries } from '../../../../src/domain/formats/series/read-series.js'
import '../../../support/property-seed.js'

// What has no time zone is read in that of the machine.
process.env['TZ'] = 'Europe/Berlin'

const folder = t.testdir({})
async function written(content: string | Uint8Array): Promise<string> {
  const file = path.join(folder, 'samples')
  await writeFile(file, content)
  return file
}

/** Each sample as "time value". */
async function read(content: string | Uint8Array): Promise<readonly string[]> {
  const samples = await readSamples(await written(content))
  return samples.map(({ at, value }) => `${new Date(at).toISOString()} ${value}`)
}

const one = '2026-03-04T09:00:00.000Z 63.5'
const two = '2026-03-04T09:01:00.000Z 1250'

await t.test('the same two samples, however they were saved', async (t) => {
  const files: Readonly<Record<string, string | Uint8Array>> = {
    'quotes and a column of text':
      '"time","value","note"\n"2026-03-04T09:00:00Z","63.5","a, b"\n"2026-03-04T09:01:00Z","1250",\n',
    'semicolons, decimal commas, a title, the day first':
      'Antwortzeiten\n\nZeit;Wert\n04.03.2026 10:00;63,5\n04.03.2026 10:01;1.250,0\n',
    'what Excel says in the first line':
      'sep=;\r\nZeit;Wert\r\n2026-03-04T09:00Z;63,5\r\n2026-03-04T09:01Z;1250\r\n',
    'tabs in UTF-16': new Uint8Array(
      Buffer.from(
        '\ufeffTime\tValue\r\n2026-03-04 10:00\t63.5\r\n2026-03-04 10:01\t1,250.0\r\n',
        'utf16le',
      ),
    ),
    'date and time apart': 'Datum;Uhrzeit;Wert\n04.03.2026;10:00;63,5\n04.03.2026;10:01;1250\n',
    'the number of the row first':
      ',time,value\n0,2026-03-04T09:00:00Z,63.5\n1,2026-03-04T09:01:00Z,1250\n',
    'newest first': 'time,value\n2026-03-04T09:01:00Z,1250\n2026-03-04T09:00:00Z,63.5\n',
    seconds: '1772614800,63.5\n1772614860,1250\n',
    milliseconds: '1772614800000,63.5\n1772614860000,1250\n',
    microseconds: '1772614800000000,63.5\n1772614860000000,1250\n',
    nanoseconds:
      'name,tags,time,mean\ncpu,,1772614800000000000,63.5\ncpu,,1772614860000000000,1250\n',
    'no signs in the date': 'time,value\n20260304100000,63.5\n20260304100100,1250\n',
    'units that change': 'Time,latency\n2026-03-04 10:00:00,63.5 ms\n2026-03-04 10:01:00,1.25 s\n',
    'names of months': 'Time,Value\n"Mar 4, 2026 10:00 AM",63.5\n4 Mar 2026 10:01,1250\n',
    'the month first, which a later day shows':
      'Date,Value\n3/4/2026 10:00,63.5\n3/4/2026 10:01,"1,250.0"\n3/14/2026 10:00,\n',
    InfluxDB:
      '#datatype,string,long,dateTime:RFC3339,dateTime:RFC3339,double\n,result,table,_start,_time,_value\n' +
      ',,0,2026-03-04T08:00:00Z,2026-03-04T09:00:00Z,63.5\n,,0,2026-03-04T08:00:00Z,2026-03-04T09:01:00Z,1250\n',
    Prometheus: JSON.stringify({
      data: {
        result: [
          {
            metric: { job: 'a' },
            values: [
              [1772614800, '63.5'],
              [1772614860, '1250'],
            ],
          },
        ],
      },
    }),
    Grafana: JSON.stringify([
      {
        schema: {
          fields: [
            { name: 'Time', type: 'time' },
            { name: 'Value', type: 'number' },
          ],
        },
        data: {
          values: [
            [1772614800000, 1772614860000],
            [63.5, 1250],
          ],
        },
      },
    ]),
    Graphite: '[{"target": "a", "datapoints": [[63.5, 1772614800], [1250, 1772614860]]}]',
    CloudWatch: JSON.stringify({
      Label: 'CPU',
      Datapoints: [
        { Timestamp: '2026-03-04T09:01:00Z', Average: 1250, Unit: 'None' },
        { Timestamp: '2026-03-04T09:00:00Z', Average: 63.5, Unit: 'None' },
      ],
    }),
    'an object a line':
      '{"time": "2026-03-04T09:00:00Z", "value": 63.5}\n{"time": "2026-03-04T09:01:00Z", "value": 1250}\n',
  }
  for (const [name, content] of Object.entries(files)) {
    const [first, second] = await read(content)
    t.same([first, second], [one, two], name)
  }
})

await t.test('days alone, missing samples, and the day that a midnight shows', async (t) => {
  t.same(await read('day;orders\n20260304;63\n20260305;\n20260306;n/a\n'), [
    '2026-03-04T00:00:00.000Z 63',
    '2026-03-05T00:00:00.000Z NaN',
    '2026-03-06T00:00:00.000Z NaN',
  ])
  const [first] = await read('t,v\n04/03/2026 23:00,1\n05/03/2026 00:00,2\n')
  t.equal(first, '2026-03-04T22:00:00.000Z 1')
})

await t.test('a day alone among times is its midnight', async (t) => {
  const days = (lines: string) => read(`t,v\n${lines}`)
  t.same(await days('2026-03-06 23:50:00,1\n2026-03-07,2\n2026-03-07 00:10:00,3\n'), [
    '2026-03-06T22:50:00.000Z 1',
    '2026-03-06T23:00:00.000Z 2',
    '2026-03-06T23:10:00.000Z 3',
  ])
  t.same(await days('2026-03-07,2\n2026-03-07 00:10:00-05:00,3\n'), [
    '2026-03-07T05:00:00.000Z 2',
    '2026-03-07T05:10:00.000Z 3',
  ])
})

await t.test('Graphite puts the value first, also where it grows like a time', async (t) => {
  const datapoints = [
    [1900000000, 1772614800],
    [1900000500, 1772614860],
  ]
  t.same(await read(JSON.stringify([{ target: 'bytes', datapoints }])), [
    '2026-03-04T09:00:00.000Z 1900000000',
    '2026-03-04T09:01:00.000Z 1900000500',
  ])
  const turned = datapoints.map(([value, at]) => [at, Number(value) / 1e6])
  t.same(await read(JSON.stringify([{ name: 'bytes', datapoints: turned }])), [
    '2026-03-04T09:00:00.000Z 1900',
    '2026-03-04T09:01:00.000Z 1900.0005',
  ])
})

await t.test('units that a dashboard changes, and a zero without one', async (t) => {
  const values = async (...cells: readonly string[]) => {
    const lines = cells.map((cell, at) => `2026-03-0${at + 1},${cell}\n`)
    const samples = await readSamples(await written(`t,v\n${lines.join('')}`))
    return samples.map(({ value }) => value)
  }
  t.same(await values('512 MiB/s', '1.5 GiB/s', '1 TiB/s'), [512, 1536, 1048576])
  t.same(await values('0', '1.20 ms', '0', '2 s'), [0, 1.2, 0, 2000])
  await t.rejects(values('5', '1.20 ms'), { message: /different unit/ })
})

const named = async (content: string) =>
  (await readSeries(await written(content))).map(({ name, samples }) => [
    name,
    ...samples.map(({ value }) => value),
  ])

await t.test('several sources are several series, whenever each was asked', async (t) => {
  const lines = (...cells: readonly string[]) =>
    cells.map((cell, at) => `2026-03-04T09:0${at}:07Z,${cell}\n`).join('')
  t.same(await named(`time,host,value\n${lines('a,1', 'b,50', 'a,2', 'b,51')}`), [
    ['a', 1, 2],
    ['b', 50, 51],
  ])
  t.same(await named(`time,pod_name,value\n${lines('a,1', 'b,50')}`), [
    ['a', 1],
    ['b', 50],
  ])
  t.same(await named(`time,note,value\n${lines('fine,1', 'slow,50')}`), [['value', 1, 50]])
  t.same(await named(`time,server,db\n${lines('1,2', '3,4')}`), [
    ['server', 1, 3],
    ['db', 2, 4],
  ])
})

await t.test('samples of one moment are told apart, or refused', async (t) => {
  const lines = (...cells: readonly string[]) =>
    cells.map((cell, at) => `2026-03-04T09:0${at >> 1}:00Z,${cell}\n`).join('')
  const counts = ['200,90', '500,1', '200,95', '500,2']
  t.same(await named(`time,status,count\n${lines(...counts)}`), [
    ['200', 90, 95],
    ['500', 1, 2],
  ])
  await t.rejects(named(`time,x,count\n${lines(...counts)}`), {
    code: 'INPUT_INVALID',
    message: /line 3: .*2026-03-04T09:00:00Z" has a different value in line 2/,
  })
  t.same(await named(`time,value\n${lines('1', '1')}`), [['value', 1, 1]], 'the same twice')
  // Monitoring systems write a moment twice now and then.
  const many = Array.from({ length: 50 }, (_, at) => `${1772614800 + 60 * at},${at}\n`)
  t.equal((await read(`${many.join('')}1772617740,7\n`)).length, 51)
})

await t.test('series of one name are told apart by their tags', async (t) => {
  const values = [[1772614800, 5]]
  const cpu = (host: string) => ({ name: 'cpu', tags: { host }, columns: ['time', 'mean'], values })
  const influx = (...series: readonly object[]) => JSON.stringify({ results: [{ series }] })
  t.same(await named(influx(cpu('a'), cpu('b'))), [
    ['cpu{host="a"}', 5],
    ['cpu{host="b"}', 5],
  ])
  t.same(await named(influx(cpu('a'))), [['cpu', 5]])
  const load = (scope: string) => ({ metric: 'load', scope, pointlist: [[1772614800000, 5]] })
  t.same(await named(JSON.stringify({ series: [load('host:a'), load('host:b')] })), [
    ['load{host:a}', 5],
    ['load{host:b}', 5],
  ])
  t.same(await named('time,ms,ms\n2026-03-04,1,2\n'), [
    ['ms', 1],
    ['ms (2)', 2],
  ])
})

await t.test('the hour that comes twice when clocks are set back', async (t) => {
  const hours = ['02:30', '02:59', '02:00', '02:31', '03:00'].map(
    (clock, at) => `2026-10-25 ${clock},${at}`,
  )
  for (const lines of [hours, hours.toReversed()]) {
    t.same(
      (await read(lines.join('\n'))).map((line) => line.slice(11, 16)),
      ['00:30', '00:59', '01:00', '01:31', '02:00'],
    )
  }
})

await t.test('what may mean two things, or nothing, is refused by its line', async (t) => {
  const refused: readonly (readonly [string, RegExp])[] = [
    [
      'Date,Value\n3/4/2026,5\n4/4/2026,5\n',
      /line 2: "3\/4\/2026" is ambiguous: the day or the month/,
    ],
    [
      'time;value\n2026-03-04;1.234\n2026-03-05;2.345\n',
      /line 2: "1\.234" is ambiguous: it may be 1234 or 1\.234/,
    ],
    ['time,value\n2026-03-04T09:00:00Z,63,5\n', /line 2: this line has more cells/],
    ['1772614800,63,5\n1772614810,64,5\n', /has 2 series: "column 2", "column 3"/],
    ['time,p50,p99\n2026-03-04,1,2\n', /has 2 series: "p50", "p99"/],
    ['time,value\n2026-03-04,1\n2026-03-05,slow\n', /line 3: "slow" is not a number/],
    ['time,value\n2026-02-30,1\n', /line 2: "2026-02-30" is a date or time that does not exist/],
    ['time,value\n2026-03-04,1\nTotal,1\n', /line 3: "Total" is not a time/],
    ['time,value\n\n46085.375,1\n', /line 3: "46085\.375" is not a time/],
    ['0,5\n1,6\n', /line 1: "0" is not a time/],
    ['time,value\n2026-03-04,1\n########,2\n', /line 3: "########" is not a time/],
    ['time,value\n2026-03-04,1\n#REF!,2\n', /line 3: "#REF!" is not a time/],
    ['1772614800,5\n1772614810000,6\n', /line 2: "1772614810000" is not a time/],
    ['time,value\n"2026-03-04,1\n', /Quote Not Closed/],
    ['{"a": 1', /is not JSON/],
    ['{"data": {"result": []}}', /contains no samples/],
  ]
  for (const [content, message] of refused) {
    await t.rejects(read(content), { code: 'INPUT_INVALID', message }, content)
  }
})

await t.test('comments are no samples', async (t) => {
  const comments = '#\n# a, b\n########\n'
  t.same(await read(`${comments}time,value\n2026-03-04,1\n${comments}`), [
    '2026-03-04T00:00:00.000Z 1',
  ])
})

await t.test('one of several series is named', async (t) => {
  const wide = await written('time,p50,p99\n2026-03-04,1,2\n')
  t.match(await readSamples(wide, 'p99'), [{ value: 2 }])
  await t.rejects(readSamples(wide, 'p95'), { message: /no series "p95"/ })
  const long = 'Series;Time;Value\na;2026-03-04;1\na;2026-03-05;2\nb;2026-03-04;3\nb;2026-03-05;4\n'
  const series = await readSeries(await written(long))
  t.same(
    series.map(({ name, samples }) => [name, samples.map(({ value }) => value)]),
    [
      ['a', [1, 2]],
      ['b', [3, 4]],
    ],
  )
})

await t.test('blame reads exports too, and seconds', async (t) => {
  const expected = [
    { at: 1772614800000, value: 5 },
    { at: 1772614860000, value: 6 },
  ]
  const series = (samples: string) =>
    `{"signal": "errors", "direction": "up", "series": [{"service": "shop", "samples": ${samples}}]}`
  for (const content of [
    'time,shop\n2026-03-04T09:00:00Z,5\n2026-03-04T09:01:00Z,6\n',
    '{"metric": {"service": "shop"}, "values": [[1772614800, "5"], [1772614860, "6"]]}',
    series('[[1772614800, 5], [1772614860, 6]]'),
    series('[[1772614800000, 5], [1772614860000, 6]]'),
  ]) {
    const found = await readBlameSamples(await written(content))
    t.match(found.series, [{ service: 'shop', samples: expected }], content)
  }
})

await t.test('what is written is read back the same', async () => {
  const begin = Date.UTC(2000, 0, 1)
  const sample = fc.record({
    at: fc.integer({ min: begin, max: Date.UTC(2090, 0, 1) }),
    value: fc.integer({ min: -1e9, max: 1e9 }).map((hundredths) => hundredths / 100),
  })
  const times: readonly ((at: number) => string)[] = [
    (at) => new Date(at).toISOString(),
    (at) => String(at),
    (at) => `${at}000`,
    (at) => (at / 1000).toFixed(3),
  ]
  const forms = fc.record({
    time: fc.constantFrom(...times),
    sign: fc.constantFrom(',', ';', '\t'),
    quote: fc.constantFrom('', '"'),
    isNewestFirst: fc.boolean(),
  })
  const samples = fc.uniqueArray(sample, { minLength: 1, maxLength: 20, selector: ({ at }) => at })
  await fc.assert(
    fc.asyncProperty(samples, forms, async (given, { time, sign, quote, isNewestFirst }) => {
      const sorted = given.toSorted((a, b) => a.at - b.at)
      const rows = (isNewestFirst ? sorted.toReversed() : sorted).map(({ at, value }) =>
        [time(at), value.toFixed(2).replace('.', sign === ';' ? ',' : '.')]
          .map((cell) => `${quote}${cell}${quote}`)
          .join(sign),
      )
      const found = await readSamples(await written(`time${sign}value\n${rows.join('\n')}\n`))
      return JSON.stringify(found) === JSON.stringify(sorted)
    }),
    { numRuns: 100 },
  )
})
