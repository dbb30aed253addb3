//! Text without times and headers, and events in other languages. The translations are our own.

use why::{Cause, Certainty, Report};

use super::reasons::REASONS;
use super::report_of_files;
use super::rows::{CASES, report};

pub(super) fn read(text: impl AsRef<[u8]>) -> Report {
    report_of_files(&[("log".to_owned(), text.as_ref().to_vec())])
}

/// Returns the message of a row of [`super::rows::log`], without time, node, source and number.
fn message(row: &str) -> &str {
    let text = row.split_once(' ').unwrap().1;
    if text.starts_with('[') || text.starts_with("ERR ") {
        return text.trim_start_matches("ERR ");
    }
    let mut words = text.split(' ').skip(1);
    let number = words
        .find(|it| it.parse::<u16>().is_ok())
        .filter(|_| !text.starts_with("spid"));
    let head = number.map_or(" ".to_owned(), |it| format!(" {it} "));
    text.split_once(&head).unwrap().1
}

#[test]
fn rows_without_times_and_headers_get_no_other_cause() {
    for rows in CASES
        .iter()
        .map(|it| it.0)
        .chain(REASONS.iter().map(|it| it.0))
    {
        let whole = report(rows);
        for gap in ["\n", "\n\n"] {
            let bare = read(Vec::from_iter(rows.iter().map(|it| message(it))).join(gap));
            for incident in bare
                .incidents
                .iter()
                .filter(|it| it.certainty > Certainty::Unknown)
            {
                let is_same = |it: &why::Incident| {
                    it.cause == incident.cause && it.certainty >= incident.certainty
                };
                assert!(
                    whole.incidents.iter().any(is_same),
                    "{rows:?}\n{whole}\n{bare}"
                );
            }
        }
    }
}

#[test]
fn an_unknown_message_about_a_cluster_is_quoted() {
    let report = read("This node does not suit the cluster at all. It will be quarantined.");
    assert!(
        report.incidents[0].summary.contains("quarantined"),
        "{report}"
    );
}

#[test]
fn pasted_messages_get_an_answer_and_the_command_that_gathers_the_rest() {
    for (text, cause, parts) in [
        (
            "The account is unknown. (0x80070534)\nThe migration operation for 'web' failed.",
            Cause::Unknown,
            ["migration of web", "ERROR_NONE_MAPPED"],
        ),
        (
            "'web' failed to start.\n\n'web': Its disk 'C:\\web.vhdx' failed to open (0x80070020).",
            Cause::OnlineFailed,
            ["web did not come online", "web.vhdx"],
        ),
        (
            "Event Id: 1069\n\nCluster resource 'd' in clustered role 'g' failed.\n\nEvent Id: \
             1570\n\n\
             Node 'n2' failed to establish a session while joining the cluster: an authentication \
             failure.",
            Cause::JoinRefused,
            ["let n2 join", "w32tm"],
        ),
    ] {
        let report = read(text);
        let printed = format!("{report:400}");
        assert_eq!(report.incidents[0].cause, cause, "{printed}");
        assert!(parts.iter().all(|it| printed.contains(it)), "{printed}");
        assert!(report.notes.concat().contains("why --commands"));
    }
}

/// The labels of Event Viewer's ten fields, a message of event 1069, and its legacy code page.
#[rustfmt::skip]
const LANGUAGES: &[(&str, &str, &encoding_rs::Encoding)] = &[
    ("Nom du journal |Source |Date |ID de l’événement |Catégorie |Niveau |Mots clés |\
        Utilisateur |Ordinateur |Description ",
        "L’objet « Données » d’un type « Physical Disk » dans l’ensemble « Paie » s’est arrêté : « \
         0xaa » (« C’est occupé. »).",
        encoding_rs::WINDOWS_1252),
    ("Dziennik|Źródło|Data|Numer zdarzenia|Kategoria|Poziom|Słowa|Użytkownik|Komputer|Opis",
        "Zasób „Données” typu „Typ własny” w roli „Paie” przestał działać. Błąd: „0xaa” \
         („Zajęty.”).",
        encoding_rs::WINDOWS_1250),
    ("Журнал|Поставщик|Время|Номер|Категория|Важность|Слова|Пользователь|Машина|Текст",
        "Ресурс \"Данные\" типа \"Physical Disk\" в роли \"Paie\" не работает. Ошибка \"0xaa\" \
         (\"Занят.\").",
        encoding_rs::WINDOWS_1251),
    ("ログの名前|ソース|日付|イベント ID|分類|レベル|語|利用者|コンピューター|説明",
        "'Paie' の種類 'Physical Disk' の 'データ' が止まりました。番号は '0xaa' ('使用中です。') でした。",
        encoding_rs::SHIFT_JIS),
    ("日志|提供者|时间|编号|类别|等级|关键字|用户|机器|内容",
        "“Paie”中类型为“Physical Disk”的“数据”已经停止。编号为“0xaa”(“正在使用。”)。",
        encoding_rs::GBK),
    ("로그 이름|공급자|시각|번호|범주|수준|키워드|사용자|컴퓨터|내용",
        "'Paie'에서 'Physical Disk' 유형의 '자료'이(가) 멈췄습니다. 번호는 '0xaa'('사용 중입니다.')입니다.",
        encoding_rs::EUC_KR),
];

#[test]
fn an_event_is_read_in_any_language_and_its_code_page() {
    for (labels, message, code_page) in LANGUAGES {
        let values = [
            "System",
            "Microsoft-Windows-FailoverClustering",
            "2025-03-24 10:00:00",
            "1069",
            "-",
            "-",
            "",
            "SYSTEM",
            "n1.corp.example",
            &format!("\n{message}"),
        ];
        let lines = labels
            .split('|')
            .zip(values)
            .map(|(label, value)| format!("{label}: {value}\n"));
        let columns = [5, 2, 1, 3, 4].map(|at| labels.split('|').nth(at).unwrap());
        let cell = message.replace('"', "\"\"");
        let row = format!("-,24.03.2025 10:00:00,{},1069,-,\"{cell}\"", values[1]);
        let texts = [
            lines.collect::<String>(),
            format!("{}\n{row}\n", columns.join(",")),
        ];
        let forms = texts
            .iter()
            .flat_map(|it| [it.as_bytes().into(), code_page.encode(it).0]);
        for bytes in forms {
            let report = read(bytes);
            let summary = &report.incidents[0].summary;
            let resource = summary.split_once(" failed").map(|it| it.0);
            assert!(
                matches!(
                    resource,
                    Some("Données" | "Данные" | "データ" | "数据" | "자료")
                ) && summary.contains("error 170"),
                "{report}"
            );
            assert_eq!(report.incidents[0].outages[0].role, "Paie", "{report}");
        }
    }
}
