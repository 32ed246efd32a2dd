import './groups-conformance.test.ts'
