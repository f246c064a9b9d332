'use strict'
// The values of `napi_status` that the Node-API functions return.

exports.OK = 0
exports.INVALID_ARG = 1
exports.STRING_EXPECTED = 3
exports.NUMBER_EXPECTED = 6
exports.BOOLEAN_EXPECTED = 7
exports.ARRAY_EXPECTED = 8
exports.GENERIC_FAILURE = 9
exports.PENDING_EXCEPTION = 10
exports.BIGINT_EXPECTED = 17
