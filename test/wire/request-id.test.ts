import t from 'tap'
import { newRequestId, readTraceparent, writeTraceparent } from '../../src/wire/index.js'

const traceId = '0af7651916cd43dd8448eb211c80319c'
const spanId = 'b7ad6b7169203331'

for (const isSampled of [true, false]) {
  const read = readTraceparent(writeTraceparent({ traceId, spanId, isSampled }))
  t.same(read, { traceId, spanId, isSampled })
}
t.match(readTraceparent(`cc-${traceId}-${spanId}-03-of-a-later-version`), { isSampled: true })
for (const text of [
  undefined,
  '',
  'x',
  `ff-${traceId}-${spanId}-01`,
  `00-${'0'.repeat(32)}-${spanId}-01`,
  `00-${traceId}-${'0'.repeat(16)}-01`,
  `00-${traceId.toUpperCase()}-${spanId}-01`,
]) {
  t.equal(readTraceparent(text), null, String(text))
}
t.match(newRequestId(), /^[0-9a-f]{32}$/)
t.not(newRequestId(), newRequestId())
