//! What a shell is told to offer for a lab that is up.

use crate::local::bench::Bench;

#[test]
fn completions_know_labs_groups_and_nodes() {
    let bench = Bench::new("local");
    let after = |line: &str| {
        let line = format!("completion bash -- looksalive {line}");
        let argv: Vec<&str> = line.split(' ').collect();
        String::from_utf8(bench.run(&argv).stdout).unwrap()
    };
    assert_eq!(after("down"), "");
    bench.up();
    assert_eq!(after("down"), "small\n");
    assert!(after("cluster move").contains("app\napp/ip\n"));
    assert_eq!(after("cluster --lab small move app"), "n1\nn2\nn3\n");
    assert_eq!(after("cluster --lab other move app"), "");
    assert_eq!(after("logs"), "n1\nn2\nn3\nsmall\n");
    assert_eq!(after("exec small"), "n1\nn2\nn3\n");
    assert_eq!([after("expect"), after("fault")], ["small\n"; 2]);
    assert_eq!(after("cluster set node"), "n1\nn2\nn3\n");
    assert!(after("run --seed 3").contains("two-node-disk-witness\n"));
    assert_eq!(after("run --seed"), "");
}
