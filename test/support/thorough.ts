/**
 * Of a slow test with many cases of one kind, `npm test` runs a sample. `npm run test:all` runs all of them, and so
 * does CI.
 */
export const isThorough = process.env['TEST_ALL'] === '1'

/** Options of a test that `npm test` leaves out. A quicker one of its kind must stay. */
export const onlyThorough = { skip: isThorough ? false : 'runs in `npm run test:all`' }
