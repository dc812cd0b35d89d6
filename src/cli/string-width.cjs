/**
 * Measures text in terminal columns with string-width. That package builds its Unicode tables when it loads, so it is
 * loaded only for text that is not ASCII. This file is CommonJS because only `require` loads synchronously.
 */
const colourCodes = /\u001b\[[0-9;]*m/g

module.exports = (text) => {
  const plain = text.replace(colourCodes, '')
  return /^[ -~]*$/.test(plain) ? plain.length : require('string-width').default(text)
}
