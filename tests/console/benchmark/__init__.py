"""The site and the browser of `leasehold-bench --part console`. tests/bench/console.rs runs these modules."""
